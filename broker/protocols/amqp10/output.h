// Output: writes one connection's frames to its stream, and counts the bytes that wait for the
// client's window or credit. Owned by the connection; lives on its reactor.
#pragma once

#include <cstddef>
#include <cstdint>
#include "broker/amqp10_codec/frame.h"
#include "broker/net/stall_watch.h"
#include "broker/protocols/amqp10/settings.h"
#include "broker/protocols/common/bounded_output.h"
#include "broker/service/client.h"

namespace warren::amqp10 {

class Output final : public protocols::BoundedOutput {
 public:
  Output(const Settings& settings, net::BufferedStream& stream, service::Client& client)
      : BoundedOutput(settings, stream, client.context().memory()),
        work_budget_(client.work_budget()),
        frames_(stream.output().buffer()),
        held_stall_(settings.stall_timeout, 1) {}

  // Schedules the end of the turn, where the connection calls flush().
  FrameWriter& frames() {
    work_budget_.touch();
    return frames_;
  }

  bool has_room() const { return has_room_behind(held_bytes_); }
  // Held bytes do not count, because only a frame from the client can release them.
  bool awaits_reader() const { return has_too_many_answers(0); }

  void hold(std::size_t bytes) {
    held_bytes_ += bytes;
    charge();
  }
  void release(std::size_t bytes) {
    held_bytes_ -= bytes;
    if (bytes > 0) held_stall_.reset();
    charge();
  }
  std::size_t held_bytes() const override { return held_bytes_; }
  // Called periodically. True if the client has long left much memory in use.
  bool check_stall(BootTime now) {
    if (held_bytes_ >= service::uncharged_bytes) held_stall_.look(now, 0);
    return held_stall_.is_stalled() || (is_stalled() && size() >= service::uncharged_bytes);
  }

 private:
  service::WorkBudget& work_budget_;
  FrameWriter frames_;
  net::StallWatch held_stall_;
  std::size_t held_bytes_ = 0;
};

}  // namespace warren::amqp10
