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
  std::vector<ReactorState> states;
  states.reserve(reactors.size());
  for (const std::shared_ptr<PendingFilters>& filters : PendingFilters::create(reactors))
    states.push_back({filters, std::make_shared<FenceRequests>()});
  return protocols::make_connection_factory<Connection>(contexts, settings, states);
}

}  // namespace warren::mqtt
