#include "broker/protocols/amqp091/outgoing_bodies.h"

#include "broker/base/check.h"

namespace warren::amqp091 {

amqp::FrameWriter& OutgoingBodies::writer(ChannelNumber channel) {
  const auto found = channels_.find(channel);
  return found == channels_.end() ? writer_ : found->second.back().writer;
}

std::size_t OutgoingBodies::bytes_behind(ChannelNumber channel) const {
  const auto found = channels_.find(channel);
  if (found == channels_.end()) return 0;
  std::size_t bytes = 0;
  for (const Behind& behind : found->second)
    bytes += behind.buffer.size();
  return bytes;
}

std::size_t OutgoingBodies::bytes_behind() const {
  std::size_t bytes = 0;
  for (const auto& [channel, bodies] : channels_)
    bytes += bytes_behind(channel);
  return bytes;
}

void OutgoingBodies::begin(ChannelNumber channel) {
  channels_[channel].emplace_back(writer_.frame_max());
}

void OutgoingBodies::add(ChannelNumber channel, const Bytes& bytes, bool last) {
  CHECK(busy(channel), "channel {} sends no body", channel.value);
  writer_.body(channel, bytes);
  if (!last) return;
  std::list<Behind>& bodies = channels_.at(channel);
  output_.append_all(bodies.front().buffer);
  bodies.pop_front();
  if (bodies.empty()) channels_.erase(channel);
}

}  // namespace warren::amqp091
