#include "broker/protocols/amqp091/channels.h"

#include <fmt/format.h>
#include <string>

namespace warren::amqp091 {

void Channels::on_frame(const amqp::Frame& frame) {
  const auto found = channels_.find(frame.channel);
  if (found == channels_.end()) return open(frame);
  found->second->on_frame(frame);
}

void Channels::open(const amqp::Frame& frame) {
  const ChannelNumber number = frame.channel;
  if (frame.type != amqp::FrameType::method)
    return fail(
        number,
        {ReplyCode::unexpected_frame, "expected method frame, got non method frame instead"}, {});
  const amqp::MethodInfo method = amqp::peek_method(frame.payload);
  if (method.key() != amqp::ChannelOpen::info.key())
    return fail(number, {ReplyCode::channel_error, "expected 'channel.open'"}, method);
  if (channels_.size() >= handshake_.channel_max()) {
    const std::string text =
        fmt::format("number of channels opened ({}) has reached the negotiated channel_max ({})",
                    channels_.size(), handshake_.channel_max());
    return fail(number, {ReplyCode::not_allowed, text}, {});
  }
  if (auto room = client_.login().quota().open_channel(client_.broker().catalog()); !room)
    return fail(number, room.error(), {});
  Channel::Owner& owner = *this;
  channels_[number] = std::make_unique<Channel>(owner, client_, Answers{output_, number},
                                                handshake_.peer_can().consumer_cancel_notify);
  output_.method(number, amqp::ChannelOpenOk{});
}

void Channels::fail(ChannelNumber channel, const Error& error, const amqp::MethodInfo& method) {
  fail_(channel, error, method);
}

// Forgotten first: the client may use the number as soon as it reads close-ok.
void Channels::on_client_close(ChannelNumber channel) {
  channels_.at(channel)->finish(life_.guard([this, channel] {
    forget(channel);
    output_.method(channel, amqp::ChannelCloseOk{});
  }));
}

// A channel lives until the end of the turn, for the call may come from it.
void Channels::forget(ChannelNumber channel) {
  const auto found = channels_.find(channel);
  if (found == channels_.end()) return;
  client_.broker().reactor().at_turn_end([gone = std::move(found->second)] {});
  channels_.erase(found);
  client_.login().quota().keep_channels(channels_.size());
}

void Channels::add_backlog(std::int64_t octets) {
  backlog_octets_ += static_cast<std::size_t>(octets);
  client_.turn().touch();
}

// For work in which channels may be forgotten.
std::vector<Channel*> Channels::all() const {
  std::vector<Channel*> list;
  list.reserve(channels_.size());
  for (const auto& [number, channel] : channels_)
    list.push_back(channel.get());
  return list;
}

void Channels::run_backlogs() {
  if (backlog_octets_ == 0 || output_.awaits_reader()) return;
  for (Channel* channel : all())
    channel->run_backlog();
}

void Channels::write_confirms() {
  for (const auto& [number, channel] : channels_)
    channel->write_confirms();
}

void Channels::finish(const std::function<void()>& done) {
  auto one_done = life_.guard([left = std::make_shared<std::size_t>(channels_.size() + 1), done] {
    if (--*left == 0) done();
  });
  for (Channel* channel : all())
    channel->finish(one_done);
  run_backlogs();
  one_done();
}

void Channels::abort() {
  auto channels = std::exchange(channels_, {});
  client_.login().quota().keep_channels(0);
  for (const auto& [number, channel] : channels)
    channel->abort();
  client_.broker().reactor().at_turn_end([gone = std::move(channels)] {});
}

void Channels::rest() {
  for (const auto& [number, channel] : channels_)
    channel->rest();
}

std::vector<ChannelListing> Channels::listing(const ListingWish& wish) const {
  std::vector<ChannelListing> list;
  for (const auto& [number, channel] : channels_)
    list.push_back(channel->listing(wish));
  return list;
}

}  // namespace warren::amqp091
