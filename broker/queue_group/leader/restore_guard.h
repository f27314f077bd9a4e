// RestoreGuard: finds the publishes that a leader must refuse because of a restore. The Resolver
// makes one for each batch. Pure.
#pragma once

#include <algorithm>
#include <cstdint>

#include "broker/catalog/policy/queue_settings.h"
#include "broker/catalog/topics/write_locks.h"
#include "broker/queue/state/machine.h"
#include "broker/stream_log/batch_header.h"

namespace warren::queue_group {

class RestoreGuard {
 public:
  RestoreGuard(const catalog::Snapshot& catalog, const queue::Machine& machine)
      : catalog_(catalog), machine_(machine), has_locks_(!catalog.topics().epochs.locks.empty()) {}

  bool refuses(QueueId queue, const queue::Publish& publish) {
    if (publish.restored) [[unlikely]]
      return expires_at_once(queue, publish);
    if (!has_locks_) return false;
    // A refused dead letter would be lost, so its sender holds it back instead.
    const bool is_early =
        !publish.content.dead_letter && catalog::awaits_restored_rows(catalog_, queue);
    if (!is_early && !catalog::has_write_lock(catalog_, queue)) return false;
    const auto batch = stream_log::BatchHeader::decode(publish.content.native);
    return !batch || !batch->is_marker();
  }

 private:
  static std::uint64_t max_age_ms_of(const queue::Settings& settings) {
    if (!settings.stream || !settings.stream->may_become_empty) return UINT64_MAX;
    return settings.stream->max_age_ms.value_or(UINT64_MAX);
  }

  // Such a message ends a replica of release 0.4, or leaks its parts. Its sender limits the age, so
  // this happens only while the retention changes, and the restore then sends it again.
  bool expires_at_once(QueueId stream, const queue::Publish& publish) {
    if (publish.restored.duration_ms == 0 || publish.content.is_batch()) return false;
    using enum queue::RestoredAs;
    const queue::RestoredAs as = publish.restored.as;
    if (as != in_stream && as != copied_in_place && as != copied_to_end) return false;
    if (stream_ != stream) {
      stream_ = stream;
      const queue::QueueRecord* record = machine_.find(stream);
      max_age_ms_ = record != nullptr ? max_age_ms_of(*record->settings) : UINT64_MAX;
      // The catalog's settings may be in an entry that is not applied yet.
      if (const catalog::QueueInfo* info = catalog_.queue(stream))
        max_age_ms_ = std::min(max_age_ms_,
                               max_age_ms_of(catalog::queue_settings(*info, *catalog_.policies())));
    }
    return publish.restored.duration_ms > max_age_ms_;
  }

  const catalog::Snapshot& catalog_;
  const queue::Machine& machine_;
  const bool has_locks_;
  QueueId stream_;  // to which max_age_ms_ applies
  std::uint64_t max_age_ms_ = UINT64_MAX;
};

}  // namespace warren::queue_group
