// The limits and timeouts of one group. A plain value, the same on every member but for `seed`.
// Times are in ticks; the host gives a tick every 10 ms, which the defaults assume.
#pragma once

#include <cstdint>

namespace warren::raft {

struct Config {
  // 100 ms: a tenth of the shortest election timeout, so nine in a row may be lost.
  std::uint32_t heartbeat_ticks = 10;
  // A group rests while every member has all of the log and has answered the last heartbeat. The
  // resting groups of a driver beat together, once in so many ticks. 0: no group rests.
  std::uint32_t rest_ticks = 0;
  // Uniform within [min, max]: 1 to 1.5 s. Long enough that a busy host is not taken for dead; a
  // killed process is found much sooner by its reset stream.
  std::uint32_t election_min_ticks = 100;
  std::uint32_t election_max_ticks = 150;
  // After a reset stream to the leader: 10 to 50 ms, so that members seldom campaign at once.
  std::uint32_t reset_jitter_min_ticks = 1;
  std::uint32_t reset_jitter_max_ticks = 5;
  // A member whose oldest write has waited so long for its disk does not campaign: its own vote
  // would wait too. One whose read has waited so long lets the others go first. 1 s: far more than
  // a sync takes beside RocksDB's compactions.
  std::uint32_t disk_still_ticks = 100;
  // A leader hands over after such a wait, if the group can do without its disk. 2 s: by then the
  // followers have reported whether their own disks are stalled too.
  std::uint32_t disk_patience_ticks = 200;
  // It also hands over once so much waits for its disk, because that is in its memory. 64 MiB: more
  // than a second of what a node can take.
  std::uint64_t max_unsynced_bytes = 64ULL << 20;

  // Proposals beyond this, uncommitted, are answered `full`: a group without a quorum must not
  // eat the leader's memory.
  std::uint64_t max_uncommitted_bytes = 64ULL << 20;
  // Payload of one append message; a single larger entry travels alone.
  std::uint64_t max_append_bytes = 1ULL << 20;
  // The same while it is unknown where the follower's log agrees: sent with each heartbeat, again
  // and again to one whose disk stands still.
  std::uint64_t max_probe_bytes = 64ULL << 10;
  // Sent to one follower and not acknowledged.
  std::uint64_t max_inflight_bytes = 8ULL << 20;
  std::uint32_t max_inflight_messages = 256;
  // See ReplayPace. 30 MiB/s, until Driver::set_replay_pace changes it.
  std::uint64_t replay_bytes_per_tick = (30ULL << 20) / 100;
  // Handed to the state machine in one turn.
  std::uint64_t max_apply_bytes = 4ULL << 20;
  // Recent entries kept in memory once durable and applied, for followers that keep up.
  std::uint64_t max_cached_bytes = 4ULL << 20;
  // ReadIndex requests waiting for a quorum.
  std::uint32_t max_pending_reads = 65536;

  // Followers hear of a commit at once, by a message of its own where no entry is on its way; else
  // with the next append or heartbeat. For a group whose followers act by what is applied.
  bool tells_commits = true;
  // Otherwise an append announces commits only in steps of this many entries, so that followers
  // apply them in batches. Heartbeats and large appends always have the current commit index.
  std::uint32_t commit_step = 1;

  // Of this member's random timeouts and of the rounds of its inquiries. Must differ between
  // members and between the lives of one.
  std::uint64_t seed = 1;
};

}  // namespace warren::raft
