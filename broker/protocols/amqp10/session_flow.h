// SessionFlow: writes the frames of one session, and keeps its two windows, which count transfer
// frames. Owned by the session; lives on its reactor. Source: AMQP 1.0 §2.5.6.
#pragma once

#include <cstddef>
#include <cstdint>
#include "broker/inspect/amqp10_rows.h"
#include "broker/protocols/amqp10/output.h"

namespace warren::amqp10 {

class SessionFlow {
 public:
  // `channel` is the number in the frames that the broker sends.
  SessionFlow(const Settings& settings, Output& output, std::uint16_t channel, const Begin& begin);

  std::uint16_t channel() const { return channel_; }
  // As FrameWriter::write().
  template <typename Performative>
  bool write(const Performative& performative) {
    return output_.frames().write(channel_, performative);
  }
  void write_begin(std::uint16_t remote_channel);
  // Adds the session's fields.
  void write_flow(Flow flow);

  void on_flow(const Flow& flow);
  // The incoming window is not enforced: after it is closed, frames are still under way, and the
  // connection stops reading when it must.
  void on_transfer();
  // Tells the client if the incoming window has changed, or if half of it is used.
  void update_window(bool is_open);

  bool may_transfer() const { return remote_incoming_window_ > 0; }
  // As FrameWriter::begin_transfer(). REQUIRES: may_transfer().
  std::size_t begin_transfer(const Transfer& transfer, std::size_t payload_bytes);

  inspect::Amqp10Session describe() const;

 private:
  const Settings& settings_;
  Output& output_;
  const std::uint16_t channel_;
  std::uint32_t next_incoming_id_, incoming_window_;
  std::uint32_t next_outgoing_id_ = 0;
  std::uint32_t remote_incoming_window_, remote_outgoing_window_;
  bool is_window_open_ = true;
};

}  // namespace warren::amqp10
