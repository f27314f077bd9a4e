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
#include <thread>

#include "storage/database.h"
#include "storage/disk/record_trimmer.h"
#include "storage/disk/space_plan.h"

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

  void run();
  SpaceUse use() const;
  std::uint64_t new_files();
  bool is_quiet();
  void sweep();
  void sweep_released();
  bool compact(raft::GroupId group, const DeletedEntries& entries, bool last_level_too);
  void sweep_state();
  void scan(int pause_factor);
  void copy(const SpaceUse& use, std::size_t files);
  bool copy_files(std::size_t files);  // returns false if it ended early

  Database& database_;
  RecordFilter& filter_;
  const MakeTrimmer make_trimmer_;
  const SpacePlanConfig config_;
  const std::chrono::milliseconds interval_;

  // Used only by look().
  Clock::time_point swept_at_;
  Clock::time_point scanned_at_;
  Clock::duration scan_took_{};
  std::map<raft::GroupId, Survey> surveys_;
  std::uint64_t trimmable_ = 0;    // unneeded bytes of live entries, at the last scan
  std::uint64_t wanted_ = 0;       // needed bytes, at the last scan
  std::uint64_t deleted_ = 0;      // entries waiting for a sweep, at the last check
  Clock::time_point busy_at_;      // when writes or deletions were last seen
  std::uint64_t writes_ = 0;       // total writes, at the last check
  std::uint64_t memtable_ = 0;     // memtable bytes, at the last check
  std::uint64_t newest_file_ = 0;  // number of the newest blob file counted
  std::uint64_t written_ = 0;      // bytes written to blob files, excluding copies
  std::uint64_t copied_ = 0;
  const std::unique_ptr<PinnedDeletions> pinned_;
  Clock::time_point copy_after_;  // no copy before this time: one hit a damaged entry

  std::atomic<bool> stop_ = false;
  std::mutex mutex_;
  std::condition_variable wake_;
  std::thread thread_;
};

}  // namespace warren::storage
