// Consumer: what a channel knows of one of its consumers; ReplyConsumer: of the one of replies.
// Owned by the channel; pure value.
#pragma once

#include <cstdint>
#include <string>

#include "broker/amqp_codec/types.h"
#include "broker/base/ids.h"

namespace warren::amqp091 {

struct Consumer {
  std::string tag;
  ConsumerNumber number;
  QueueId queue;
  GroupId group;
  std::uint32_t prefetch = 0;  // its own
  bool no_ack = false, exclusive = false, cancelling = false;
  std::int32_t priority = 0;
  amqp::FieldTable arguments;
  bool gone = false;    // its queue is; told once the channel's own queue.delete is answered
  bool stream = false;  // its own prefetch alone counts

  // What it holds counts within the channel's limit.
  bool counts() const { return !no_ack && !stream; }
};

// Of direct replies; a channel has one at most. No queue and no group know it.
struct ReplyConsumer {
  std::string tag;
  std::string queue;  // its address, as the reply-to of requests
  std::uint64_t secret = 0;
};

}  // namespace warren::amqp091
