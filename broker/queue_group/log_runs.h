// Keeps a stream's large batches apart from other data, in session batches and in log entries. An
// entry is read whole, so a reader of one stream would otherwise read its neighbours too. Pure.
// docs/internals/decisions/0047-producers-and-the-write-path.md.
#pragma once

#include <cstddef>
#include <span>
#include <variant>

#include "broker/base/ids.h"
#include "broker/queue/client_command.h"

namespace warren::queue_group {

// Smaller entries would be written to the disk twice (decision 0031).
inline constexpr std::size_t default_own_entry_bytes = 8u << 10;

// The stream to which the command appends a batch, or none.
inline QueueId log_stream_of(const queue::ClientCommand& command) {
  const auto* publish = std::get_if<queue::Publish>(&command);
  if (publish == nullptr || !publish->content.is_batch() || publish->queues.empty()) return {};
  return publish->queues.front();
}

// The cleaner sends such commands together with the one that uses them.
inline bool is_replacement(const queue::ClientCommand& command) {
  const auto* publish = std::get_if<queue::Publish>(&command);
  return publish != nullptr && publish->restored.as == queue::RestoredAs::replacement;
}

// The stream to which all of the commands append batches, or none.
QueueId log_stream_of(std::span<const queue::ClientCommand> commands);

// True if a run of one stream's batches with at least `min_bytes` begins or ends just before
// `commands[at]`, or replacements of any size do. REQUIRES: 0 < at < commands.size().
bool borders_large_run(std::span<const queue::ClientCommand> commands, std::size_t at,
                       std::size_t min_bytes);

// Decides which session batches share one entry. If one of them has `min_bytes` for a single
// stream, all other data in the entry is at most a quarter of that stream's.
class EntryMix {
 public:
  // `stream` is log_stream_of() the session batch. Returns false, without effect, if it belongs in
  // the next entry. The first one is always added.
  bool try_add(QueueId stream, std::size_t bytes, std::size_t min_bytes);
  // Likewise, for a session batch that shares its entry with no other.
  bool try_add_alone();

 private:
  QueueId stream_;  // of the first session batch, or else of the large one
  std::size_t stream_bytes_ = 0, other_bytes_ = 0;
  bool is_reserved_ = false;  // for `stream_`
  bool is_full_ = false;
};

}  // namespace warren::queue_group
