// StoreWriter: writes the groups of an archive into a new store, as a follower stores what its
// leader sends. Its calls block while the disk is behind. One thread, which is not a reactor.
#pragma once

#include <condition_variable>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <vector>

#include "broker/archive/restore/replay_target.h"
#include "storage/entry_stager.h"
#include "storage/group_log.h"

namespace warren {

class StoreWriter final : public archive::RestoreTarget {
 public:
  // A call returns once no more than this waits for the disk. It is a few of the Committer's
  // batches, so that the next one is ready when a sync ends.
  static constexpr std::size_t window_bytes = 16u << 20;

  // All arguments outlive it.
  StoreWriter(storage::Database& database, storage::Committer& committer, storage::ReadPool& pool);
  ~StoreWriter() override;

  void create(raft::GroupId group, raft::MemberId self) override;
  void put_parts(raft::GroupId group, std::vector<storage::SnapshotPart> parts) override;
  void put_stored(raft::GroupId group, std::vector<raft::Entry> entries) override;
  void commit_state(raft::GroupId group, const raft::SnapshotMeta& meta) override;
  void append(raft::GroupId group, std::vector<raft::Entry> entries) override;
  // Writes the hard states, and returns when everything is durable.
  void finish();

 private:
  struct Group {
    std::unique_ptr<storage::SnapshotInstall> install;  // until the state is committed
    std::unique_ptr<storage::EntryStager> stager;
    raft::HardState hard_state;
  };

  storage::SnapshotInstall& install_of(raft::GroupId group);
  void on_submitted(std::size_t bytes);
  void post(std::function<void()> task);
  void run_tasks_until(const std::function<bool()>& is_done);

  storage::Committer& committer_;
  std::mutex mutex_;  // guards tasks_
  std::condition_variable posted_;
  std::vector<std::function<void()>> tasks_;
  storage::GroupLog log_;
  std::map<raft::GroupId, Group> groups_;
  std::uint64_t writes_ = 0;
  std::size_t unwritten_bytes_ = 0;
};

}  // namespace warren
