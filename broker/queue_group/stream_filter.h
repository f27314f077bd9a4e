// Does a consumer of a stream want to see a message? By its header `x-stream-filter-value`,
// exactly, unlike RabbitMQ's, which leaves it to the client to look again; and by a filter in SQL.
// Pure.
#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <utility>

#include "broker/queue/content.h"
#include "broker/queue/delivery.h"
#include "broker/queue/stream/stream_reading.h"
#include "broker/selector/expression.h"

namespace warren::queue_group {

bool matches(const queue::StreamReading& reading, const queue::Content& content);

// The filters in SQL of one session's readers, each parsed when the first message comes. Owned by
// the session's stream.
class ReaderFilters {
 public:
  bool match(const queue::Consumer& reader, const queue::Content& content, Stamp wall_time);
  // Octets that were read for that since it was asked last, as often as they were read.
  std::size_t take_judged() { return std::exchange(judged_, 0); }
  void forget(ConsumerNumber reader) { parsed_.erase(reader); }
  void clear() { parsed_.clear(); }

 private:
  // None: a newer node's, which this one does not understand. It matches nothing.
  std::map<ConsumerNumber, std::optional<selector::Expression>> parsed_;
  std::size_t judged_ = 0;
};

}  // namespace warren::queue_group
