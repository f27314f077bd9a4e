// DeliveryReader: assembles deliveries from their frames, within an allowance. At each content
// header it decides whether the body goes to memory, goes to a file, or has to wait. Owned by a
// Channel. One thread.
// Source: AMQP 0-9-1 §4.2.6.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "broker/amqp_codec/frame.h"
#include "broker/shovel/message.h"

namespace warren::shovel {

class DeliveryReader {
 public:
  enum class Step : std::uint8_t {
    more,
    complete,  // call take()
    wait       // the frame was not consumed; add it again later
  };

  explicit DeliveryReader(std::shared_ptr<Allowance> allowance)
      : allowance_(std::move(allowance)) {}

  // Only for a connection that has them; see amqp_codec/native_frames.h.
  void accept_native_frames() { accepts_native_ = true; }

  // `message` holds the fields of basic.deliver or basic.get-ok.
  void begin(Message message);
  // Content without a preceding begin() is ignored. An error means a protocol violation.
  Outcome<Step> add(const amqp::Frame& frame);
  Message take();
  // Drops the delivery that is being read.
  void reset();

  // Why the last frame has to wait. Empty if it only waits for the allowance.
  const std::string& problem() const { return problem_; }

 private:
  enum class State : std::uint8_t { idle, header, body };

  Outcome<Step> add_header(std::string_view payload);
  Outcome<Step> add_body(std::string_view payload);
  Step wait_because(std::string problem);

  std::shared_ptr<Allowance> allowance_;
  State state_ = State::idle;
  bool accepts_native_ = false;
  Message message_;
  std::uint64_t size_ = 0, received_ = 0;  // of the body
  std::shared_ptr<char[]> memory_;
  std::shared_ptr<SpoolFile> file_;
  std::string problem_;
};

}  // namespace warren::shovel
