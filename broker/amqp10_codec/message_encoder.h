// MessageEncoder: turns a stored message into the payload of a delivery, without copying its body.
// A message that was published over AMQP 1.0 keeps its bare message and footer byte for byte; any
// other is converted. It reuses its buffer for the next message. Pure: any thread, one at a time.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "broker/amqp_codec/output_buffer.h"
#include "broker/base/bytes.h"

namespace warren::amqp10 {

struct StoredMessage {
  std::string_view exchange;
  std::string_view routing_key;
  std::string_view properties;  // raw 0-9-1 properties, as a consumer should see them
  std::string_view native;      // may be empty
  std::string_view body;        // all of it, or empty if it follows in parts
  std::uint64_t body_bytes = 0;
  bool first_acquirer = true;
  std::uint32_t delivery_count = 0;
  bool annotate_route = true;  // adds x-exchange and x-routing-key
  // Whether an interceptor sets that time in the headers, from which it is then converted.
  bool has_received_time = false, has_sent_time = false;
};

class MessageEncoder {
 public:
  // Keeps no view of `message`. Never fails: what cannot be converted is left out.
  void begin(const StoredMessage& message);

  // The sections of a converted message can depend on a body that follows in parts. Nothing is then
  // writable, and remaining() is too low, until set_body_start() has been called. This returns how
  // many bytes that call should get, or 0 if it is not needed.
  std::size_t wanted_body_start() const;
  // With more of the body, it also recognises later sections. Text needs all of it.
  void set_body_start(std::string_view start);
  std::uint64_t largest_size() const;  // that remaining() can have after that call

  // The bytes of the payload that have not been written.
  std::uint64_t remaining() const { return framing_.size() - framing_written_ + body_left_; }
  // How many of them can be written if the next `body_bytes` of the body are at hand.
  std::size_t writable(std::size_t body_bytes) const;
  // Appends the next `count` bytes of the payload. `body` from `offset` on holds the next bytes of
  // the body; returns how many of those were used. A body without an owner is copied.
  // REQUIRES: count <= writable(body.size() - offset).
  std::size_t write(amqp::OutputBuffer& out, std::size_t count, const Bytes& body,
                    std::size_t offset = 0);

 private:
  // A run of the body, and where in framing_ it is inserted.
  struct BodyRun {
    std::size_t position = 0;
    std::size_t bytes_left = 0;
  };
  enum class BodyType : std::uint8_t { data, string, encoded };

  void release();
  void add_run(std::size_t bytes);
  bool frame_as_published(std::string_view framing);
  void frame_as(BodyType type);  // REQUIRES: not `encoded`

  std::string framing_;  // the payload without the body
  std::string reply_address_;
  std::vector<BodyRun> runs_;
  std::size_t framing_written_ = 0;
  std::size_t next_run_ = 0;
  std::uint64_t body_left_ = 0;
  // The type that the properties claim, until the body has been checked against it.
  BodyType claimed_ = BodyType::data;
};

// The whole payload in one string. `body_bytes` is taken from `body`.
std::string encode_message(StoredMessage message);

}  // namespace warren::amqp10
