// Output: the frames that one connection has written and its socket has not taken. It decides when
// they are too many. Owned by the connection; its reactor.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string_view>
#include "broker/amqp_codec/frame.h"
#include "broker/protocols/amqp091/outgoing_bodies.h"
#include "broker/protocols/amqp091/settings.h"
#include "broker/queue/content.h"
#include "broker/service/turn.h"

namespace warren::amqp091 {

class Output {
 public:
  // The end of `turn` sends what is written.
  Output(const Settings& settings, service::Turn& turn)
      : settings_(settings), turn_(turn), writer_(buffer_, settings.initial_frame_max) {}

  template <typename M>
  void method(ChannelNumber channel, const M& method) {
    bodies_.writer(channel).method(channel, method);
    turn_.touch();
  }
  // Behind its method. The body begins with `pieces`.
  void content(ChannelNumber channel, std::string_view properties, std::span<const Bytes> pieces,
               const queue::Content& content);
  void heartbeat();
  void protocol_header();
  OutgoingBodies& bodies() { return bodies_; }
  void set_frame_max(std::uint32_t frame_max) { writer_.set_frame_max(frame_max); }

  std::size_t size() const { return buffer_.size(); }
  std::uint64_t sent_octets() const { return sent_octets_; }
  // For deliveries.
  bool has_room(ChannelNumber channel) const {
    return size() + bodies_.octets_behind(channel) < settings_.output_octets;
  }
  // More is written than the client may ask for while it does not read.
  bool awaits_reader() const;
  // False: nothing reaches the client any more.
  bool is_open() const { return open_; }

  // For the link. One write at a time: nothing is gathered while one is under way.
  std::size_t begin_write(std::span<amqp::OutputBuffer::Piece> pieces);
  void end_write(std::size_t count);
  void rest() { buffer_.shrink(); }
  void close() { open_ = false; }

 private:
  const Settings& settings_;
  service::Turn& turn_;
  amqp::OutputBuffer buffer_;
  amqp::FrameWriter writer_;
  OutgoingBodies bodies_{buffer_, writer_};
  std::uint64_t sent_octets_ = 0;
  bool open_ = true, writing_ = false;
};

}  // namespace warren::amqp091
