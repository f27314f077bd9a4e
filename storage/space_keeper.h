// SpaceKeeper: gives back the disk space of what is deleted, though nobody writes: looks every some
// seconds, and lets RocksDB compact just what pays (space_plan.h). Its one thread is in no
// message's way. Owned by the node, between the database and the threads that write to it.
// Design §2.
#pragma once

#include <atomic>
#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <mutex>
#include <thread>

#include "storage/database.h"
#include "storage/record_trimmer.h"
#include "storage/space_plan.h"

namespace warren::storage {

class RecordFilter;

class SpaceKeeper {
 public:
  SpaceKeeper(Database& database, MakeTrimmer make_trimmer, const SpacePlanConfig& config = {},
              std::chrono::milliseconds interval = std::chrono::seconds(5));
  ~SpaceKeeper();  // cancels what is under way

  // What the thread does each time. Tests call it with an interval that never ends.
  void look();

 private:
  using Clock = std::chrono::steady_clock;

  void run();
  SpaceUse use() const;
  std::uint64_t new_files();
  bool is_quiet();
  void sweep();
  void sweep_state();
  void survey(bool free);  // nobody has to share the disk with it, or a copy does anyway
  void copy(const SpaceUse& use, std::size_t files);
  bool copy_files(std::size_t files);  // false: ended early
  std::uint64_t snapshots() const;

  Database& database_;
  RecordFilter& filter_;
  const MakeTrimmer make_trimmer_;
  const SpacePlanConfig config_;
  const std::chrono::milliseconds interval_;

  // Of look() alone.
  Clock::time_point swept_at_;
  Clock::time_point surveyed_at_;
  Clock::duration survey_took_{};
  std::uint64_t surveyed_ = 0;     // snapshots() then
  std::uint64_t trimmable_ = 0;    // as of then: octets of live entries that nobody will ask for
  std::uint64_t wanted_ = 0;       // and the others
  std::uint64_t deleted_ = 0;      // entries that waited to be swept, at the last look
  Clock::time_point busy_at_;      // somebody wrote or deleted
  std::uint64_t writes_ = 0;       // ever, at the last look
  std::uint64_t memtable_ = 0;     // octets in it then
  std::uint64_t newest_file_ = 0;  // of those that were counted
  std::uint64_t written_ = 0;      // octets that came into files, not by copying
  std::uint64_t copied_ = 0;

  std::atomic<bool> stop_ = false;
  std::mutex mutex_;
  std::condition_variable wake_;
  std::thread thread_;
};

}  // namespace warren::storage
