// Converts a frame's headers to the options of the queue and the consumer that it creates. Pure:
// any thread.
#pragma once

#include "broker/amqp_codec/types.h"
#include "broker/protocols/stomp/codec/destination.h"

namespace warren::stomp {

struct QueueOptions {
  bool durable = false, exclusive = false, auto_delete = false;
  amqp::FieldTable arguments;
};

// For SEND and SUBSCRIBE. The defaults depend on the kind of destination.
Checked<QueueOptions> queue_options(const Head& head, Destination::Kind kind);
// For SUBSCRIBE. The selector is not included.
Checked<amqp::FieldTable> consumer_arguments(const Head& head);
// For SUBSCRIBE and UNSUBSCRIBE.
bool is_durable_subscription(const Head& head);

}  // namespace warren::stomp
