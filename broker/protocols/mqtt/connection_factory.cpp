#include "broker/protocols/mqtt/connection_factory.h"

#include "broker/protocols/common/connection_factory.h"
#include "broker/protocols/mqtt/connection.h"

namespace warren::mqtt {

net::ConnectionFactory connection_factory(const service::ReactorContexts& contexts,
                                          const Settings& settings) {
  std::vector<runtime::Scheduler*> reactors;
  reactors.reserve(contexts.all().size());
  for (const auto& context : contexts.all())
    reactors.push_back(&context->reactor());
  return protocols::make_connection_factory<Connection>(contexts, settings,
                                                        PendingFilters::create(reactors));
}

}  // namespace warren::mqtt
