// The headers that steer a publish in Warren, but mean nothing to RabbitMQ: those of numbered and
// prepared publishes, and x-delay-level. An application may use the same names for its own data.
// The client's reactor.
#pragma once

#include <string_view>

#include "broker/service/client.h"
#include "broker/service/message.h"

namespace warren::service {

inline bool may_have_extension_headers(const amqp::PropertyScan& properties) {
  return properties.has_publisher || properties.has_preparation || properties.has_delay;
}

// True for a shovel, a federation link or a migration, which publish messages that a queue has
// already stored. It is too slow to call for each message.
bool is_forwarder(const Client& client);

// The headers stay in the message, but have no effect.
Message with_headers_as_data(Message message);

// Counts and logs a message that is not stored because of such a header. A publisher without
// confirms would not notice it otherwise.
void report_header_refusal(const Client& client, std::string_view reason);

}  // namespace warren::service
