#include "broker/protocols/amqp091/connection_factory.h"

#include <cstddef>
#include <memory>
#include <utility>
#include <vector>

#include "broker/protocols/amqp091/connection.h"

namespace warren::amqp091 {

net::ConnectionFactory connection_factory(const service::ReactorContexts& contexts,
                                          const Settings& settings,
                                          const protocols::TakeOver& start_amqp10) {
  const net::InputBudget input{settings.read_buffer_bytes, settings.input_octets};
  std::vector<std::shared_ptr<Connection::Shared>> shared;
  for (const std::shared_ptr<service::ReactorContext>& context : contexts.all())
    shared.push_back(std::make_shared<Connection::Shared>(context, settings, input, start_amqp10));
  return [shared = std::move(shared)](net::Stream stream, net::ConnectionSlot slot,
                                      std::size_t reactor) {
    return Connection::start(shared.at(reactor), std::move(stream), std::move(slot));
  };
}

}  // namespace warren::amqp091
