// Output: writes one connection's frames to its stream. Owned by the connection; lives on its
// reactor.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string_view>
#include "broker/amqp_codec/frame.h"
#include "broker/net/buffered_stream.h"
#include "broker/protocols/amqp091/outgoing_bodies.h"
#include "broker/protocols/amqp091/settings.h"
#include "broker/protocols/common/bounded_output.h"
#include "broker/queue/content.h"
#include "broker/service/client.h"

namespace warren::amqp091 {

class Output final : public protocols::BoundedOutput {
 public:
  // Writing a frame schedules the end of the turn, where the connection calls flush().
  Output(const Settings& settings, net::BufferedStream& stream, service::Client& client)
      : BoundedOutput(settings, stream, client.context().memory()),
        work_budget_(client.work_budget()),
        writer_(stream.output().buffer(), settings.initial_frame_max),
        bodies_(stream.output().buffer(), writer_) {}

  template <typename M>
  void method(ChannelNumber channel, const M& method) {
    bodies_.writer(channel).method(channel, method);
    work_budget_.touch();
  }
  // Follows its method. The body begins with `pieces`.
  void content(ChannelNumber channel, std::string_view properties, std::span<const Bytes> pieces,
               const queue::Content& content);
  void heartbeat();
  void protocol_header();
  OutgoingBodies& bodies() { return bodies_; }
  std::size_t frame_max() const { return writer_.frame_max(); }
  void set_frame_max(std::uint32_t frame_max) { writer_.set_frame_max(frame_max); }
  // `login` must outlive this.
  void offer_native_frames(const service::Login& login) { native_login_ = &login; }
  // Whether the connection carries native slices, in both directions.
  bool has_native_frames() const {
    return is_in_process() ||
           (native_login_ != nullptr && native_login_->user().has_tag("administrator"));
  }
  // See amqp_codec/retry_frames.h.
  void enable_retry_frames() { has_retry_frames_ = true; }
  bool has_retry_frames() const { return has_retry_frames_; }

  // Whether another delivery may be written.
  bool has_room(ChannelNumber channel) const {
    return has_room_behind(bodies_.bytes_behind(channel));
  }
  bool awaits_reader() const { return has_too_many_answers(held_bytes()); }

 private:
  std::size_t held_bytes() const override { return bodies_.bytes_behind(); }

  service::WorkBudget& work_budget_;
  amqp::FrameWriter writer_;
  OutgoingBodies bodies_;
  const service::Login* native_login_ = nullptr;
  bool has_retry_frames_ = false;
};

}  // namespace warren::amqp091
