#include "broker/service/consume/outgoing_parts.h"

#include <algorithm>
#include <iterator>
#include "broker/base/check.h"

namespace warren::service {

void OutgoingParts::send(ChannelNumber channel, OutgoingBody body) {
  CHECK(!body.parts.empty(), "a body without parts is written at once");
  tails_.add(std::ssize(body.tail));
  Sending& sending = bodies_[channel].emplace_back();
  sending.body = std::move(body);
  sending.number = ++last_number_;
}

std::optional<OutgoingParts::Wanted> OutgoingParts::next_wanted() {
  if (asked_ >= most_asked || bodies_.empty()) return std::nullopt;
  auto at = bodies_.upper_bound(last_asked_);
  for (std::size_t tried = 0; tried < bodies_.size(); ++tried, ++at) {
    if (at == bodies_.end()) at = bodies_.begin();
    Sending& first = at->second.front();
    if (!first.wants_part()) continue;
    first.part = Sending::Part::asked;
    ++asked_;
    fetches_.add(first.body.parts[first.next].size);
    last_asked_ = at->first;
    return Wanted{first.number, first.body.group, first.body.parts[first.next].at};
  }
  return std::nullopt;
}

bool OutgoingParts::wants_any() const {
  return asked_ < most_asked &&
         std::ranges::any_of(
             bodies_, [](const auto& one) { return one.second.front().wants_part(); });
}

void OutgoingParts::end_fetch(Sending& sending, Sending::Part next) {
  --asked_;
  fetches_.set(fetches_.bytes() - sending.body.parts[sending.next].size);
  sending.part = next;
}

std::map<ChannelNumber, OutgoingParts::Queue>::iterator OutgoingParts::find(std::uint64_t number) {
  auto at = bodies_.begin();
  while (at != bodies_.end() && at->second.front().number != number)
    ++at;
  return at;
}

bool OutgoingParts::arrived(std::uint64_t number, const std::optional<Bytes>& bytes,
                            std::size_t room) {
  auto at = find(number);
  if (at == bodies_.end()) return true;
  Sending& sending = at->second.front();
  CHECK(sending.part == Sending::Part::asked, "a part that was not asked for");
  if (!bytes || bytes->size() != sending.body.parts[sending.next].size) return false;
  end_fetch(sending, Sending::Part::wanted);
  const std::size_t count = std::min(room, bytes->size() - sending.written);
  // A slice would keep the whole part in memory.
  const Bytes piece = bytes->slice(sending.written, count);
  write_(at->first, count == bytes->size() ? piece : Bytes::copy_of(piece.view()), false);
  sending.written += count;
  if (sending.written < bytes->size()) return true;
  sending.written = 0;
  if (++sending.next < sending.body.parts.size()) return true;
  write_(at->first, sending.body.tail, true);
  tails_.add(-std::ssize(sending.body.tail));
  auto sent = std::move(sending.body.sent);
  at->second.pop_front();
  if (at->second.empty()) bodies_.erase(at);
  if (sent) sent();
  return true;
}

void OutgoingParts::failed(std::uint64_t number) {
  auto at = find(number);
  if (at == bodies_.end()) return;
  end_fetch(at->second.front(), Sending::Part::failed);
}

void OutgoingParts::retry() {
  for (auto& [channel, queue] : bodies_)
    if (queue.front().part == Sending::Part::failed) queue.front().part = Sending::Part::wanted;
}

void OutgoingParts::cancel(ChannelNumber channel) {
  const auto found = bodies_.find(channel);
  if (found == bodies_.end()) return;
  for (Sending& sending : found->second) {
    if (sending.part == Sending::Part::asked) end_fetch(sending, Sending::Part::failed);
    tails_.add(-std::ssize(sending.body.tail));
  }
  bodies_.erase(found);
}

void OutgoingParts::set_paused(ChannelNumber channel, bool paused) {
  if (const auto found = bodies_.find(channel); found != bodies_.end())
    found->second.front().is_paused = paused;
}

void OutgoingParts::clear() {
  bodies_.clear();
  asked_ = 0;
  tails_.set(0);
  fetches_.set(0);
}

}  // namespace warren::service
