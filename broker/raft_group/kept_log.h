// KeptLog: decides how much log a group keeps below its snapshot for members that are absent or
// behind. Owned by Snapshots; pure. docs/internals/decisions/0073-catching-up.md.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <vector>

#include "raft/ready.h"
#include "raft/types.h"

namespace warren::raft_group {

// The members that may still need the log.
struct LogReaders {
  bool leads = false;
  std::vector<raft::MemberProgress> followers;
  std::size_t groups = 1;  // how many groups share SnapshotConfig::retain_bytes_in_all
  std::optional<raft::Index> archived{};  // the last entry in the archive, if there is an archive
};

class KeptLog {
 public:
  struct Limits {
    std::uint64_t short_log = 0;  // bytes, for any member that may need them
    // Bytes, for a member that the log is known to reach. Nothing while the node has no room.
    std::optional<std::uint64_t> long_log;
    bool is_idle = false;  // a follower then keeps no log of its own accord
    // Bytes for the archive, if they are more than `long_log`, and the node has room.
    std::uint64_t archive_log = 0;
  };

  // `log_bytes` counts the bytes of all entries that this process has applied up to the snapshot.
  void restart(raft::Index snapshot, std::uint64_t log_bytes);
  void on_snapshot(raft::Index snapshot, std::uint64_t log_bytes);

  // The log after the newest snapshot stays from the start of sending its state until the member
  // has caught up, so that one snapshot is always enough. `installed` is empty after a failure.
  // A transfer that has staged its entries is short, so its log stays even if the node has no room.
  void begin_transfer(raft::MemberId member, bool has_staged);
  void end_transfer(raft::MemberId member, std::optional<raft::Index> installed);

  // Returns the first index of the log that is to stay.
  raft::Index plan(const LogReaders& readers, const Limits& limits);

  // The first entry that is kept for a member that is absent or behind; 0 if there is none. A
  // leader tells its followers, so that its successor has the same log.
  raft::Index needed_from() const { return needed_ ? needed_->next() : raft::Index(); }
  // Returns true if that is news.
  bool on_leader_needs(raft::Index from);

 private:
  struct Checkpoint {
    raft::Index snapshot;
    std::uint64_t log_bytes = 0;
  };
  struct Transfer {
    raft::Index snapshot;
    bool has_staged = false;
    std::uint64_t allowance = UINT64_MAX;  // bytes; unlimited until it is installed
  };

  // Nothing if the log does not reach back to the entry after `index`.
  std::optional<std::uint64_t> bytes_after(raft::Index index) const;
  void need(raft::Index held, std::uint64_t limit);
  bool is_finishing(const raft::MemberProgress& member) const;
  void need_for(const raft::MemberProgress& member, std::uint64_t limit);

  std::deque<Checkpoint> checkpoints_{Checkpoint()};  // the oldest is not above `dropped_`
  raft::Index dropped_;                               // the log begins after this index
  // These three are the last index that a member holds, or is assumed to hold.
  std::optional<raft::Index> needed_, needed_by_leader_;
  raft::Index unheard_;  // a member that has not answered this leader yet
  std::map<raft::MemberId, Transfer> transfers_;
};

}  // namespace warren::raft_group
