#include "broker/queue/state/duplicate_window.h"

#include "broker/queue/backup/time_shift.h"
#include "broker/queue/state/duplicate_key_codec.h"

#include <algorithm>

namespace warren::queue {

bool DuplicateWindow::knows(const DuplicateKey& key, Stamp now, const Bounds& bounds) {
  while (!order_.empty() && bounds.time_ms && order_.front().at.next(*bounds.time_ms) <= now)
    forget_first();
  return keys_.contains(key);
}

bool DuplicateWindow::surely_knows(const DuplicateKey& key, Stamp now, const Bounds& bounds,
                                   std::uint64_t more) const {
  constexpr std::uint64_t a_while_ms = 10'000;
  const auto known = keys_.find(key);
  if (known == keys_.end()) return false;
  const Stamp since = known->second;
  if (bounds.time_ms && since.next(*bounds.time_ms) <= now.next(a_while_ms)) return false;
  const std::uint64_t pushed_out =
      order_.size() + more - std::min(order_.size() + more, bounds.keys);
  return pushed_out == 0 || (pushed_out < order_.size() && order_[pushed_out - 1].at < since);
}

void DuplicateWindow::add(const DuplicateKey& key, Stamp now, const Bounds& bounds) {
  while (!order_.empty() && order_.size() >= bounds.keys)
    forget_first();
  keys_.emplace(key, now);
  order_.push_back({now, key});
}

void DuplicateWindow::forget(const DuplicateKey& key) {
  if (keys_.erase(key) > 0) order_.erase(std::ranges::find(order_, key, &Taken::key));
}

void DuplicateWindow::forget_first() {
  keys_.erase(order_.front().key);
  order_.pop_front();
}

std::size_t DuplicateWindow::memory_octets() const {
  return order_.size() * sizeof(Taken) +
         keys_.bucket_count() * (sizeof(DuplicateKey) + sizeof(Stamp) + 1);
}

void DuplicateWindow::encode(ByteWriter& out) const {
  encode_range(0, order_.size(), out);
}

std::optional<Stamp> DuplicateWindow::encode_slice(Stamp from, std::size_t limit,
                                                   ByteWriter& out) const {
  const auto found = std::partition_point(order_.begin(), order_.end(),
                                          [from](const Taken& taken) { return taken.at < from; });
  if (found == order_.end()) return std::nullopt;
  const auto first = static_cast<std::size_t>(found - order_.begin());
  std::size_t end = first + 1;
  while (end < order_.size() && (end - first < limit || order_[end].at == order_[end - 1].at))
    ++end;
  encode_range(first, end, out);
  return end < order_.size() ? std::optional(order_[end].at) : std::nullopt;
}

void DuplicateWindow::merge(const DuplicateWindow& saved, const TimeShift& shift,
                            const Bounds& bounds) {
  for (const Taken& taken : saved.order_) {
    const Stamp at = std::min(shift(taken.at), shift.now);
    if (bounds.time_ms && at.next(*bounds.time_ms) <= shift.now) continue;
    if (knows(taken.key, shift.now, bounds) || order_.size() >= bounds.keys) continue;
    add(taken.key, order_.empty() ? at : std::max(at, order_.back().at), bounds);
  }
}

// How many, then each: how much later it came than the one before, and the key.
void DuplicateWindow::encode_range(std::size_t first, std::size_t end, ByteWriter& out) const {
  out.varint(end - first);
  Stamp before;
  for (auto at = order_.nth(first), last = order_.nth(end); at != last; ++at) {
    const Taken& taken = *at;
    out.varint(taken.at.value - before.value);
    encode_key(out, taken.key);
    before = taken.at;
  }
}

bool DuplicateWindow::decode(ByteReader& in) {
  const std::uint64_t count = in.varint();
  Stamp at;
  for (std::uint64_t i = 0; i < count && in.ok(); ++i) {
    at.value += in.varint();
    const DuplicateKey key = decode_key(in);
    if (!keys_.emplace(key, at).second) return false;
    order_.push_back({at, key});
  }
  return in.ok();
}

}  // namespace warren::queue
