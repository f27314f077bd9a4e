// RowMessages: the records of a row as messages, in the order of their offsets. A cleaned row has
// fewer than it has offsets, and may have none. Each has an AMQP 0-9-1 view, with the record's
// filter value as a header, and may be kept beyond this object. Plain value.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <utility>
#include <vector>

#include "broker/base/ids.h"
#include "broker/queue/content.h"

namespace warren::service {

class RowMessages {
 public:
  static constexpr std::size_t bytes_per_message = sizeof(queue::Content) + sizeof(std::uint32_t);

  void reserve(std::size_t count) {
    messages_.reserve(count);
    deltas_.reserve(count);
  }
  // REQUIRES: the deltas rise.
  void add(std::uint32_t offset_delta, queue::Content message) {
    messages_.push_back(std::move(message));
    deltas_.push_back(offset_delta);
  }

  auto begin() const { return messages_.begin(); }
  auto end() const { return messages_.end(); }
  std::size_t size() const { return messages_.size(); }
  const queue::Content& operator[](std::size_t index) const { return messages_[index]; }

  // For both, `first` is the row's offset.
  Ordinal offset_at(Ordinal first, std::size_t index) const { return first.next(deltas_[index]); }
  // The first message with that offset or a later one, or size().
  std::size_t index_from(Ordinal first, Ordinal offset) const {
    const std::uint64_t delta = offset.value - std::min(first, offset).value;
    if (delta < deltas_.size() && deltas_[delta] == delta) return delta;
    return static_cast<std::size_t>(std::ranges::lower_bound(deltas_, delta) - deltas_.begin());
  }

 private:
  std::vector<queue::Content> messages_;
  std::vector<std::uint32_t> deltas_;
};

using BatchMessages = std::shared_ptr<const RowMessages>;

}  // namespace warren::service
