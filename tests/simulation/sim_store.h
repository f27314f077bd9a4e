// SimStore: one simulated node's disk behind replica's store port. What is not synced is lost in a
// crash. Operations become durable in the order in which they were queued. Survives its process.
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "broker/raft_group/group_store.h"

namespace warren::simulation {

// As storage::Staged. No reader sees these entries until a snapshot is installed.
struct StagedOnDisk {
  raft::Index after, through;
  std::optional<std::uint64_t> cluster_id;
  std::map<raft::Index, raft::Entry> entries;
  std::map<BootTime, raft::Index> reached;  // the history of `through`, for the checker
};

struct GroupDisk {
  raft::MemberId self;
  raft::HardState hard_state;
  std::map<raft::Index, raft::Entry> entries;  // sparse below `first`
  raft::Index first{1};                        // of the contiguous log
  raft::Term previous;                         // of the entry before `first`
  std::optional<StagedOnDisk> staged;
  std::optional<raft::SnapshotMeta> snapshot;
  std::map<std::string, std::string> parts;
  std::optional<raft_group::KeptTime> time;
  bool abstain = false;
  raft::Index installed;          // the last snapshot that a leader sent
  std::set<raft::Index> brought;  // its entries
};
using Disk = std::map<raft::GroupId, GroupDisk>;

class SimStore final : public raft_group::GroupStore, private raft::LogStore {
 public:
  // Set by the world: how later work is scheduled. Dropped at a crash.
  std::function<void(std::function<void()>)> later;  // soon, in this process
  std::function<void()> want_sync;                   // schedule sync_one()
  std::function<void(std::uint64_t)> written;
  std::function<void(raft::GroupId, const raft::Entry&, raft::Term previous)> on_append;
  std::function<void()> on_vote;             // one for another member is on its way
  std::function<void()> on_before_snapshot;  // all before it is durable, it is not
  std::function<void(raft::GroupId, raft::MemberId)> on_remove;
  std::function<void(raft::GroupId, raft::Index)> on_absent;  // a read did not find the entry
  std::function<void(const char* rare_case)> count;
  std::function<bool()> lacks_space;

  // Holds all reads, also after a restart. `age` returns for how long they have been hanging.
  void hang_reads(std::function<BootTime()> age) { read_age_ = std::move(age); }
  void resume_reads();

  void wipe() { visible_ = durable_ = {}; }  // REQUIRES: crashed
  void put_back(const Disk& copy);           // REQUIRES: crashed
  void make_replicas_abstain();              // REQUIRES: crashed
  const Disk& durable() const { return durable_; }
  std::uint64_t synced() const { return synced_; }  // operations, ever
  void when_durable(std::function<void()> done) {
    enqueue([](Disk&) {}, std::move(done));
  }
  void sync_one();  // the oldest operation becomes durable
  bool unsynced() const { return !queue_.empty(); }
  bool crash();  // true: something was lost
  const Disk& visible() const { return visible_; }
  std::vector<raft::StoredGroup> stored() const;
  // As storage::EntryStager::put.
  void stage(raft::GroupId group, const raft_group::StagedEntries& reach, raft::Index applied,
             const std::vector<raft::Entry>& entries, BootTime now);
  // As storage::SnapshotInstall::commit.
  void install(raft::GroupId group, const raft::SnapshotMeta& meta,
               const std::map<std::string, std::string>& parts, raft::Index applied,
               std::function<void()> done);
  std::uint64_t deleted() const { return deleted_; }

  raft::LogStore& log() override { return *this; }
  void create(raft::GroupId group, raft::MemberId self, bool abstain) override;
  void remove(raft::GroupId group) override;
  void set_abstain(raft::GroupId group) override;
  void clear_abstain(raft::GroupId group) override;
  void keep_time(raft::GroupId group, const raft_group::KeptTime& time) override;
  std::optional<raft_group::KeptTime> kept_time(raft::GroupId group) const override {
    return visible_.at(group).time;
  }
  void compact(raft::GroupId group, raft::Index first) override;
  raft::Index first(raft::GroupId group) const override { return visible_.at(group).first; }
  void delete_entries(raft::GroupId group,
                      const std::vector<raft_group::EntryRange>& ranges) override;
  void read_entries(raft::GroupId group, std::vector<raft::Index> indexes,
                    raft_group::EntryReader reader) override;
  void scan_entries(raft::GroupId group, const std::vector<raft::Index>& indexes,
                    std::size_t max_bytes, raft_group::EntryReader reader) override;
  void run_in_background(raft::GroupId, raft_group::BackgroundJob job) override {
    read_later([job = std::move(job)] { job()(); });
  }
  // A real node probes its disk, so it notices the hang even if it has nothing to read.
  BootTime read_age() const override { return read_age_ ? read_age_() : BootTime(); }
  void write_snapshot(raft::GroupId group, const raft::SnapshotMeta& meta,
                      std::vector<raft_group::StatePart> parts,
                      std::function<void()> done) override;
  Result<void> load_snapshot(
      raft::GroupId group,
      const std::function<Result<void>(const std::string&, const std::string&)>& visit) override;
  std::unique_ptr<raft_group::StoredSnapshot> open_snapshot(raft::GroupId group) override;
  std::set<std::string> part_keys(raft::GroupId group) override;
  PartReader part_reader(raft::GroupId group) override;
  bool is_short_of_space() const override { return lacks_space(); }
  std::optional<raft_group::StagedEntries> staged(raft::GroupId group) const override;
  void discard_staged(raft::GroupId group) override;

 private:
  struct Operation {
    std::function<void(Disk&)> apply;
    std::function<void()> done;
    bool snapshot = false;
  };

  void write(std::uint64_t number, std::vector<raft::GroupWrite> writes) override;
  std::vector<raft::Entry> entries(raft::GroupId group, raft::Index first, raft::Index last,
                                   std::uint64_t max_bytes) override;
  std::optional<raft::Term> term(raft::GroupId group, raft::Index index) override;
  bool prefetch(raft::GroupId group, raft::Index first) override;
  storage::ReadEntry scan_entry(raft::GroupId group, raft::Index index) const;
  void read_later(std::function<void()> job);
  void reopen();
  void enqueue(std::function<void(Disk&)> apply, std::function<void()> done, bool snapshot = false);
  bool grants_vote(const raft::GroupWrite& write) const;

  Disk visible_;
  Disk durable_;
  std::deque<Operation> queue_;
  std::function<BootTime()> read_age_;  // set while reads hang
  std::vector<std::function<void()>> held_reads_;
  // The entries that prefetch() was asked for, and whether they have been read.
  std::map<std::pair<raft::GroupId, raft::Index>, bool> read_ahead_;
  std::uint64_t deleted_ = 0;
  std::uint64_t synced_ = 0;
};

}  // namespace warren::simulation
