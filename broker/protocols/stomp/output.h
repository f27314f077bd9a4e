// Output: writes one connection's frames. Frames cannot be interleaved, so it holds others back
// while a large body is being sent. Owned by the connection; lives on its reactor.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "broker/protocols/common/bounded_output.h"
#include "broker/protocols/stomp/codec/frame.h"
#include "broker/protocols/stomp/settings.h"
#include "broker/service/client.h"

namespace warren::stomp {

class Output final : public protocols::BoundedOutput {
 public:
  Output(const Settings& settings, net::BufferedStream& stream, service::Client& client)
      : BoundedOutput(settings, stream, client.context().memory()),
        queue_(stream.output()),
        work_budget_(client.work_budget()) {}

  Version version() const { return version_; }
  void set_version(Version version) { version_ = version; }

  // Starts a frame, which must be passed to send() or send_message() before the next one starts.
  HeadWriter begin(std::string_view command);
  void send(HeadWriter& frame, std::string_view body = {});
  // If the delivery has parts, its body must follow through add_body(). REQUIRES: !sends_body().
  void send_message(HeadWriter& frame, const queue::Delivery& delivery);
  // Ignores the body of a delivery that was not sent.
  void add_body(const Bytes& bytes, bool is_last);
  void send_receipt(std::string_view id) { send(begin("RECEIPT").add("receipt-id", id)); }
  void send_error(const Failure& failure);
  // REQUIRES: !sends_body().
  void send_heartbeat();

  bool sends_body() const { return sends_body_; }
  bool has_room() const { return has_room_behind(held_bytes_); }
  bool awaits_reader() const { return has_too_many_answers(held_bytes_); }
  void rest() { std::string().swap(frame_); }

 private:
  std::size_t held_bytes() const override { return held_bytes_; }
  void end_frame(std::string_view last_bytes);

  net::OutputQueue& queue_;
  service::WorkBudget& work_budget_;
  Version version_ = Version::v1_0;
  std::string frame_;
  bool sends_body_ = false;
  std::vector<std::string> held_;
  std::size_t held_bytes_ = 0;
};

}  // namespace warren::stomp
