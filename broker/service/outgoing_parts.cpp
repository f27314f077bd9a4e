#include "broker/service/outgoing_parts.h"

#include "broker/base/check.h"

namespace warren::service {

void OutgoingParts::send(ChannelNumber conversation, OutgoingBody body) {
  CHECK(!body.parts.empty(), "a body without parts is written at once");
  Sending& sending = bodies_[conversation].emplace_back();
  sending.body = std::move(body);
  sending.number = ++last_number_;
}

std::optional<OutgoingParts::Wanted> OutgoingParts::next_wanted() {
  if (asked_ >= most_asked || bodies_.empty()) return std::nullopt;
  auto at = bodies_.upper_bound(last_asked_);
  for (std::size_t tried = 0; tried < bodies_.size(); ++tried, ++at) {
    if (at == bodies_.end()) at = bodies_.begin();
    Sending& first = at->second.front();
    if (first.part != Sending::Part::wanted) continue;
    first.part = Sending::Part::asked;
    ++asked_;
    last_asked_ = at->first;
    return Wanted{first.number, first.body.group, first.body.parts[first.next].at};
  }
  return std::nullopt;
}

std::map<ChannelNumber, OutgoingParts::Queue>::iterator OutgoingParts::find(std::uint64_t number) {
  auto at = bodies_.begin();
  while (at != bodies_.end() && at->second.front().number != number)
    ++at;
  return at;
}

bool OutgoingParts::arrived(std::uint64_t number, const std::optional<Bytes>& octets) {
  auto at = find(number);
  if (at == bodies_.end()) return true;
  Sending& sending = at->second.front();
  CHECK(sending.part == Sending::Part::asked, "a part that was not asked for");
  if (!octets || octets->size() != sending.body.parts[sending.next].size) return false;
  --asked_;
  sending.part = Sending::Part::wanted;
  write_(at->first, *octets, false);
  if (++sending.next < sending.body.parts.size()) return true;
  write_(at->first, sending.body.tail, true);
  auto sent = std::move(sending.body.sent);
  at->second.pop_front();
  if (at->second.empty()) bodies_.erase(at);
  if (sent) sent();
  return true;
}

void OutgoingParts::failed(std::uint64_t number) {
  auto at = find(number);
  if (at == bodies_.end()) return;
  --asked_;
  at->second.front().part = Sending::Part::failed;
}

void OutgoingParts::retry() {
  for (auto& [conversation, queue] : bodies_)
    if (queue.front().part == Sending::Part::failed) queue.front().part = Sending::Part::wanted;
}

void OutgoingParts::clear() {
  bodies_.clear();
  asked_ = 0;
}

}  // namespace warren::service
