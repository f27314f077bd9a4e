#include "broker/protocols/stream_protocol/subscriptions/start_offset.h"

#include <algorithm>
#include <cstdint>
#include <utility>

namespace warren::stream_protocol {

namespace {

Ordinal start_within(const service::LogBounds& bounds, OffsetSpec start) {
  if (start.type == OffsetType::first) return bounds.first;
  if (start.type == OffsetType::last) return bounds.last_row;
  if (start.type != OffsetType::offset) return bounds.stable();
  return std::clamp(Ordinal(start.value), bounds.first, bounds.end);
}

}  // namespace

void find_start_offset(service::Log& log, QueueId stream, OffsetSpec start, Done<Ordinal> done) {
  if (start.type == OffsetType::timestamp) {
    const bool is_before_1970 = static_cast<std::int64_t>(start.value) < 0;
    return log.find_time(stream, is_before_1970 ? 0 : start.value, std::move(done));
  }
  log.bounds(stream, [start, done = std::move(done)](const Result<service::LogBounds>& bounds) {
    if (!bounds) return done(std::unexpected(bounds.error()));
    done(start_within(*bounds, start));
  });
}

Code code_of_subscription_error(const Error& error) {
  if (error.code == ReplyCode::not_found) return Code::stream_does_not_exist;
  return error.code == ReplyCode::precondition_failed ? Code::precondition_failed
                                                      : Code::stream_not_available;
}

}  // namespace warren::stream_protocol
