// SpaceReclaimer: frees the disk space of deleted entries, even when nothing is being written. It
// checks every few seconds and runs only the compactions that are worthwhile (space_plan.h). Its
// thread is not on the message path. Owned by the node, which creates it after the database and
// before the threads that write to it. Design §2.
#pragma once

#include <atomic>
#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <thread>

#include "storage/database.h"
#include "storage/disk/file_listing.h"
#include "storage/disk/record_trimmer.h"
#include "storage/disk/space_plan.h"

namespace rocksdb {
class Status;
}

namespace warren::storage {

class RecordFilter;
class PinnedDeletions;
struct DeletedEntries;

class SpaceReclaimer {
 public:
  SpaceReclaimer(Database& database, MakeTrimmer make_trimmer, const SpacePlanConfig& config = {},
                 std::chrono::milliseconds interval = std::chrono::seconds(5));
  ~SpaceReclaimer();  // cancels a running compaction

  // Runs one periodic check. Tests call it directly, and set an interval that never expires.
  void look();

 private:
  using Clock = std::chrono::steady_clock;

  // A group's sizes, which hold until its snapshot or the start of its log changes.
  struct Survey {
    std::uint64_t snapshot = 0;
    raft::Index log_start;
    std::uint64_t trimmable = 0, wanted = 0;
  };

  // What decides whether a copy is worthwhile. The same facts give the same plan.
  struct PlanFacts {
    std::uint64_t listing = 0, trimmable = 0;
    std::uint64_t free = 0;  // in 64ths of the store's size
    bool quiet = false;
    bool operator==(const PlanFacts&) const = default;
  };
  // The totals at the last check.
  struct Activity {
    std::uint64_t writes = 0;
    std::uint64_t memtable_bytes = 0;
    std::uint64_t flushed_bytes = 0;
    std::uint64_t deleted = 0;  // entries waiting for a sweep
  };

  void run();
  SpaceUse use() const;
  bool is_quiet();
  bool merge_past_damage();
  void sweep_if_due(bool quiet);
  void sweep();
  void sweep_released();
  bool compact(raft::GroupId group, const DeletedEntries& entries, bool last_level_too);
  void sweep_state();
  void scan(int pause_factor);
  std::optional<std::uint64_t> last_file_to_copy(const SpaceUse& sum, bool quiet);
  void copy(std::uint64_t last_file);
  bool copy_files(std::uint64_t last_file);  // returns false if it ended early
  rocksdb::Status copy_in_steps(std::uint64_t last_file, bool trims_all,
                                std::atomic<bool>& canceled);

  Database& database_;
  RecordFilter& filter_;
  const FileCounts& counts_;
  const MakeTrimmer make_trimmer_;
  const SpacePlanConfig config_;
  const std::chrono::milliseconds interval_;

  // Used only by look(). During a copy, these three belong to the thread that copies and sweeps.
  FileListing listing_;
  Clock::time_point swept_at_;
  const std::unique_ptr<PinnedDeletions> pinned_;

  Clock::time_point scanned_at_;
  Clock::duration scan_took_{};
  std::map<raft::GroupId, Survey> surveys_;
  std::uint64_t trimmable_ = 0;  // unneeded bytes of live entries, at the last scan
  std::uint64_t wanted_ = 0;     // needed bytes, at the last scan
  Activity activity_;
  Clock::time_point busy_at_ = Clock::now();  // when writes or deletions were last seen
  std::uint64_t initial_bytes_ = 0;           // in blob files, when this object was created
  std::optional<std::uint64_t> state_jobs_;   // when "state" was last measured
  PlanFacts last_plan_;
  Clock::time_point copy_after_;  // no copy before this time: one hit a damaged entry

  std::atomic<bool> stop_ = false;
  std::mutex mutex_;
  std::condition_variable wake_;
  std::thread thread_;
};

}  // namespace warren::storage
