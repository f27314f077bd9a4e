// EntryRepair: replaces the damaged entries of one lane's groups with copies from other replicas,
// and serves its own copies to them. Reads that wait for a damaged entry resume once it is
// repaired. It retries for as long as the entry is needed. Owned by StoreRepair; on its lane's
// reactor.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "broker/cluster/repair/damage_log.h"
#include "broker/cluster/repair/repair_rules.h"
#include "broker/peers/fetch_entry.h"
#include "broker/raft_group/disk_group_store.h"
#include "broker/runtime/timer.h"
#include "storage/integrity/damage_reports.h"

namespace warren::cluster {

class EntryRepair {
 public:
  EntryRepair(Lane& lane, raft_group::DiskGroupStore& store, peers::Wire& wire,
              NodeStatus& node_status, storage::DamageCounts& counts);

  void on_damage(const storage::Damage& damage);
  void answer(const proto::FetchEntryRequest& request, peers::Respond<peers::FetchEntry> respond);

 private:
  using Key = std::pair<raft::GroupId, raft::Index>;
  struct Repair {
    std::string error;  // of the last local read
    BootTime due{};     // `never` while an attempt is running
    int failures = 0;
    bool has_warned_reads = false;
    std::vector<raft::MemberId> unasked;  // in this attempt
    bool may_be_lost = false;             // it is absent, and a forced recovery may have lost it
    bool may_have_copy = false;           // a member that this attempt has asked has not denied it
  };
  using OnRead = std::function<void(const storage::ReadEntry&, raft::Index trimmed_through)>;

  void start_due();
  void read_own(Key key, OnRead done);
  void on_own_read(Key key, const storage::ReadEntry& read, raft::Index trimmed_through);
  bool discard_if_unneeded(Key key);
  void ask_next(Key key);
  void on_all_asked(Key key);
  bool use(Key key, const EntryCopy& copy);
  void report_stuck();
  void end_attempt(Key key, bool resolved);
  raft_group::Group* find(Key key) const { return lane_.groups().find(GroupId(key.first.value)); }

  Lane& lane_;
  raft_group::DiskGroupStore& store_;
  peers::Wire& wire_;
  storage::DamageCounts& counts_;
  DamageLog log_;
  std::map<Key, Repair> repairs_;
  std::size_t running_ = 0;
  runtime::Timer retry_;
};

}  // namespace warren::cluster
