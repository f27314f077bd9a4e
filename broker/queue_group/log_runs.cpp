#include "broker/queue_group/log_runs.h"

#include <algorithm>
#include <ranges>
#include <utility>

namespace warren::queue_group {

namespace {

constexpr std::size_t own_bytes_per_other_byte = 4;

bool begins_with_large_run(auto&& commands, std::size_t min_bytes) {
  const QueueId stream = log_stream_of(*commands.begin());
  std::size_t bytes = 0;
  for (const queue::ClientCommand& command : commands) {
    if (!stream || log_stream_of(command) != stream) break;
    bytes += std::get<queue::Publish>(command).content.size();
    if (bytes >= min_bytes) return true;
  }
  return false;
}

}  // namespace

QueueId log_stream_of(std::span<const queue::ClientCommand> commands) {
  const QueueId stream = commands.empty() ? QueueId() : log_stream_of(commands.front());
  const auto is_same = [stream](const auto& command) { return log_stream_of(command) == stream; };
  return stream && std::ranges::all_of(commands, is_same) ? stream : QueueId();
}

bool borders_large_run(std::span<const queue::ClientCommand> commands, std::size_t at,
                       std::size_t min_bytes) {
  if (is_replacement(commands[at]) || (at > 1 && is_replacement(commands[at - 2]))) return true;
  if (log_stream_of(commands[at - 1]) == log_stream_of(commands[at])) return false;
  return begins_with_large_run(commands.first(at) | std::views::reverse, min_bytes) ||
         begins_with_large_run(commands.subspan(at), min_bytes);
}

bool EntryMix::try_add(QueueId stream, std::size_t bytes, std::size_t min_bytes) {
  if (is_full_) return false;
  const bool is_large = stream && bytes >= min_bytes;
  EntryMix next = *this;
  if (stream_bytes_ + other_bytes_ == 0) next.stream_ = stream;
  if (is_large && stream != next.stream_ && !is_reserved_) {
    next.stream_ = stream;
    next.other_bytes_ += next.stream_bytes_;
    next.stream_bytes_ = 0;
  }
  if (is_large && stream != next.stream_) return false;
  (stream == next.stream_ ? next.stream_bytes_ : next.other_bytes_) += bytes;
  next.is_reserved_ |= is_large;
  if (next.is_reserved_ && next.other_bytes_ * own_bytes_per_other_byte > next.stream_bytes_)
    return false;
  *this = next;
  return true;
}

bool EntryMix::try_add_alone() {
  return stream_bytes_ + other_bytes_ == 0 && !std::exchange(is_full_, true);
}

}  // namespace warren::queue_group
