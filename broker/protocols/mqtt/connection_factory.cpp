#include "broker/protocols/mqtt/connection_factory.h"

#include "broker/protocols/common/connection_factory.h"
#include "broker/protocols/mqtt/connection.h"

namespace warren::mqtt {

net::ConnectionFactory connection_factory(const service::ReactorContexts& contexts,
                                          const Settings& settings) {
  return protocols::make_connection_factory<Connection>(contexts, settings);
}

}  // namespace warren::mqtt
