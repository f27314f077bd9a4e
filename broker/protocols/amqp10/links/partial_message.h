// PartialMessage: a message that arrives in several frames. It holds at most one part of the body
// and one frame, and reserves that memory. Owned by a PublishingLink; lives on its reactor.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include "broker/net/stall_watch.h"
#include "broker/protocols/amqp10/connection_context.h"
#include "broker/service/publish/publisher.h"

namespace warren::amqp10 {

class PartialMessage {
 public:
  PartialMessage(ConnectionContext& context, service::Publisher& publisher);
  ~PartialMessage();

  // `is_reply`: the service keeps all parts of a direct reply in memory.
  Checked<void> add(std::string_view payload, bool is_reply);
  Checked<void> finish();
  const MessageDecoder& decoder() const { return decoder_; }

  bool has_part() const { return body_.size() > context_.settings.body_part_bytes; }
  Bytes take_part();
  // The rest of the body, after the parts that were taken.
  std::string_view body() const { return body_; }

  // Called periodically. True if it hardly continues, while other publishers need its memory.
  bool check_stall(BootTime now);

 private:
  Checked<void> reserve(bool is_reply);

  ConnectionContext& context_;
  service::Publisher& publisher_;
  MessageDecoder decoder_;
  std::string body_;
  std::uint64_t received_bytes_ = 0, reserved_bytes_ = 0;
  net::StallWatch stall_;
};

}  // namespace warren::amqp10
