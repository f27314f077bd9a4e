// ReplyInbox: a channel's single consumer of direct replies, unknown to any queue or group. It
// decides which requests get its address, and which replies it accepts. Owned by the channel; lives
// on its reactor. Source: RabbitMQ's direct reply-to.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include "broker/peers/direct_reply.h"
#include "broker/service/message.h"

namespace warren::service {

class ReplyInbox {
 public:
  // `key` is the channel's key on the given node incarnation.
  void open(std::string tag, SessionId session, std::uint64_t key);
  void close() { *this = {}; }
  bool is_open() const { return !address_.empty(); }
  const std::string& tag() const { return tag_; }
  const std::string& address() const { return address_; }
  bool has_tag(std::string_view tag) const { return is_open() && tag == tag_; }
  bool takes(std::uint64_t secret) const { return is_open() && secret == secret_; }

  bool is_named_by(const Message& request) const {
    return is_open() && request.properties.reply_to == peers::reply_queue;
  }
  // Returns the request with this address as its reply-to. The result points into `properties`.
  // REQUIRES: is_named_by(request).
  Message addressed(Message request, std::string& properties) const;

 private:
  std::string tag_, address_;
  std::uint64_t secret_ = 0;
};

}  // namespace warren::service
