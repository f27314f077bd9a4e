#include "broker/protocols/stomp/connection_factory.h"

#include "broker/protocols/common/connection_factory.h"
#include "broker/protocols/stomp/connection.h"

namespace warren::stomp {

net::ConnectionFactory connection_factory(const service::ReactorContexts& contexts,
                                          const Settings& settings) {
  return protocols::make_connection_factory<Connection>(contexts, settings);
}

}  // namespace warren::stomp
