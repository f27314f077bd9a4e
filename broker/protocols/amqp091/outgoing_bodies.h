// OutgoingBodies: buffers the frames that wait behind large bodies. The frames of a content must
// not be interrupted, so the channel's other frames wait; other channels continue. Owned by the
// output; pure: its reactor. Source: AMQP 0-9-1 §4.2.6;
// docs/internals/decisions/0004-large-bodies.md.
#pragma once

#include <cstddef>
#include <cstdint>
#include <list>
#include <map>
#include "broker/amqp_codec/frame.h"
#include "broker/amqp_codec/output_buffer.h"
#include "broker/base/bytes.h"
#include "broker/base/ids.h"

namespace warren::amqp091 {

class OutgoingBodies {
 public:
  // `writer` writes to `output`; both outlive this.
  OutgoingBodies(amqp::OutputBuffer& output, amqp::FrameWriter& writer)
      : output_(output), writer_(writer) {}

  // Where the channel's next frames go: to the output, or behind the body under way.
  amqp::FrameWriter& writer(ChannelNumber channel);
  bool busy(ChannelNumber channel) const { return channels_.contains(channel); }
  std::size_t bytes_behind(ChannelNumber channel) const;
  std::size_t bytes_behind() const;  // of all channels

  // REQUIRES: the method and the content header were written with writer() just before.
  void begin(ChannelNumber channel);
  // Appends to the channel's oldest body.
  void add(ChannelNumber channel, const Bytes& bytes, bool last);
  void clear() { channels_.clear(); }

 private:
  struct Behind {
    explicit Behind(std::uint32_t frame_max) : writer(buffer, frame_max) {}
    amqp::OutputBuffer buffer;
    amqp::FrameWriter writer;
  };

  amqp::OutputBuffer& output_;
  amqp::FrameWriter& writer_;
  std::map<ChannelNumber, std::list<Behind>> channels_;  // one per body
};

}  // namespace warren::amqp091
