#include "broker/protocols/amqp091/connection_factory.h"

#include <memory>

#include "broker/protocols/amqp091/connection.h"
#include "broker/protocols/common/connection_factory.h"

namespace warren::amqp091 {

net::ConnectionFactory connection_factory(const service::ReactorContexts& contexts,
                                          const Settings& settings,
                                          const protocols::TakeOver& start_amqp10) {
  return protocols::make_connection_factory<Connection>(
      contexts, settings, std::make_shared<const protocols::TakeOver>(start_amqp10));
}

}  // namespace warren::amqp091
