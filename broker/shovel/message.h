// Message: a delivery from the source that is to be published to the destination. One thread.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "broker/shovel/body.h"
#include "broker/shovel/budget.h"

namespace warren::shovel {

struct Message {
  std::uint64_t tag = 0;  // the delivery tag, or the delivery id in AMQP 1.0
  bool redelivered = false;
  std::string exchange, routing_key;
  std::string properties;  // in wire format, already validated
  Body body;
  std::uint64_t offset = 0;  // the stream offset; set only by a migration
  Charge charge;
  std::string native;  // see base/native_format.h; empty for an AMQP 0-9-1 message
  // From its last nack; see amqp_codec/retry_frames.h.
  std::shared_ptr<const std::string> retry_token;
  bool may_have_user_id = true;  // false saves a scan of the properties
  // Set only by a Rescue: the message as it must be saved unless the destination confirms it.
  std::shared_ptr<const Message> original;
};

}  // namespace warren::shovel
