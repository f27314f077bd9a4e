// DiskGroupStore: GroupStore over the node's RocksDB. One a reactor, on it. Design §2.
#pragma once

#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "broker/raft_group/group_store.h"
#include "storage/group_log.h"
#include "storage/snapshot_store.h"

namespace warren::storage {
struct Damage;
}

namespace warren::raft_group {

class DiskGroupStore final : public GroupStore {
 public:
  // `written`: tells the lane. `cache_bytes`: recent records in memory. The
  // database, committer and pool outlive it.
  DiskGroupStore(storage::Database& database, storage::Committer& committer,
                 storage::ReadPool& pool, storage::Post post,
                 std::function<void(std::uint64_t)> written, std::size_t cache_bytes);
  ~DiskGroupStore() override;

  // For SnapshotInstall, and for load() when the node starts.
  storage::GroupLog& group_log() { return log_; }

  raft::LogStore& log() override { return log_; }
  void create(raft::GroupId group, raft::MemberId self, bool abstain) override {
    log_.create(group, self, abstain);
  }
  void remove(raft::GroupId group) override;
  void set_abstain(raft::GroupId group) override { log_.set_abstain(group); }
  void clear_abstain(raft::GroupId group) override { log_.clear_abstain(group); }
  void keep_time(raft::GroupId group, const KeptTime& time) override;
  std::optional<KeptTime> kept_time(raft::GroupId group) const override;
  void keep_commit(raft::GroupId group, raft::Index index) override {
    log_.set_commit(group, index);
  }
  void compact(raft::GroupId group, raft::Index first) override { log_.compact(group, first); }
  raft::Index first(raft::GroupId group) const override { return log_.first(group); }
  void delete_entries(raft::GroupId group, const std::vector<EntryRange>& ranges) override;
  // Damaged and absent entries are reported (storage/integrity/damage_reports.h) and left out:
  // `reader` is called again for each of them, by release_reads().
  void read_entries(raft::GroupId group, std::vector<raft::Index> indexes,
                    EntryReader reader) override;
  void repair_entry(raft::GroupId group, raft::Index index, const EntryReader& reader) override;
  void scan_entries(raft::GroupId group, const std::vector<raft::Index>& indexes,
                    std::size_t max_bytes, EntryReader reader) override {
    log_.scan_entries(group, indexes, max_bytes, std::move(reader));
  }
  void run_in_background(raft::GroupId group, BackgroundJob job) override;
  bool is_short_of_space() const override { return is_short_of_space_.load(); }
  void set_short_of_space(bool is_short) { is_short_of_space_ = is_short; }  // any thread
  std::optional<StagedEntries> staged(raft::GroupId group) const override;
  void discard_staged(raft::GroupId group) override { log_.discard_staged(group); }
  BootTime read_age() const override { return database_.read_watch().age(); }
  void write_snapshot(raft::GroupId group, const raft::SnapshotMeta& meta,
                      std::vector<StatePart> parts, std::function<void()> done) override;
  bool take_rewrite_request(raft::GroupId group) override;
  Result<void> load_snapshot(
      raft::GroupId group,
      const std::function<Result<void>(const std::string&, const std::string&)>& visit) override;
  std::unique_ptr<StoredSnapshot> open_snapshot(raft::GroupId group) override;
  std::set<std::string> part_keys(raft::GroupId group) override {
    return storage::snapshot_part_keys(database_, group);
  }
  PartReader part_reader(raft::GroupId group) override;
  // Where part readers get what the disk cannot provide. Call it before any group is loaded.
  using PartSource = std::function<std::optional<std::string>(raft::GroupId, const std::string&)>;
  void set_spare_parts(PartSource source) { spare_parts_ = std::move(source); }

  bool has_held_reads(raft::GroupId group, raft::Index index) const {
    return held_.contains({group, index});
  }
  void release_reads(raft::GroupId group, const storage::ReadEntry& read);
  // Passes the error to the held readers of an entry of which no copy was found. They stay held.
  void warn_held_reads(const storage::Damage& damage);

 private:
  storage::Database& database_;
  storage::Committer& committer_;
  storage::ReadPool& pool_;
  const storage::Post post_;
  storage::GroupLog log_;
  PartSource spare_parts_;
  std::atomic<bool> is_short_of_space_{false};
  // Kept until durable: dropping a writer abandons its snapshot.
  std::map<raft::GroupId, std::unique_ptr<storage::SnapshotWriter>> writers_;
  std::multimap<std::pair<raft::GroupId, raft::Index>, EntryReader> held_;
};

}  // namespace warren::raft_group
