#include "broker/protocols/amqp10/connection_factory.h"

#include <functional>
#include <memory>
#include "broker/protocols/amqp10/connection.h"

namespace warren::amqp10 {

protocols::TakeOver connection_factory(const Settings& settings) {
  return std::bind_front(&Connection::start, std::make_shared<const Settings>(settings));
}

}  // namespace warren::amqp10
