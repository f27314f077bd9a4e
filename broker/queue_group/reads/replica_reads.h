// ReplicaReads: answers the queries of readers from one replica, whether it leads or follows. It
// exists only while the replica has readers. Owned by cluster::LaneReads; on the group's reactor.
// docs/internals/decisions/0048-reading-from-any-replica.md.
#pragma once

#include <cstddef>
#include <deque>
#include <list>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "broker/queue_group/reads/pace_credits.h"
#include "broker/queue_group/reads/pending_page.h"
#include "broker/queue_group/reads/replica_query.h"
#include "broker/queue_group/reads/stream_watches.h"
#include "broker/raft_group/group_set.h"

namespace warren::queue_group {

class ReplicaReads final : private ReplicaWatcher {
 public:
  // All arguments outlive it. REQUIRES: `groups` has the group for as long as serve_*() are called.
  ReplicaReads(GroupId id, raft_group::GroupSet& groups, QueueReplica& replica,
               const LoadSetting& setting);
  ~ReplicaReads() override;

  void ask(ReplicaQuery query, ReplicaAsker asker, BootTime now);
  // Each answers pages of about `left` bytes in all, and deducts them. The first needs no disk, and
  // must be called in every turn. They return true if more work is ready.
  bool serve_recent(BootTime now, std::size_t& left);
  bool serve_old(BootTime now, std::size_t& left);

  // Answers all queries as unavailable. Call it before this object is destroyed.
  void refuse_all();
  // False once the replica's state is being replaced or may be wrong. Destroy this object then.
  bool is_usable() const;
  bool is_idle(BootTime now) const;

 private:
  struct Job {
    ReplicaQuery query;
    ReplicaAsker asker;
    BootTime deadline{};  // at the end of the stream; in other stages see `due`
    BootTime due{};       // for the disk, or for the quorum's confirmation
    std::shared_ptr<std::optional<bool>> confirmation{};  // that this node still leads
    PendingPage page{};
    Ordinal planned_stable{};                       // when the rows of `page` were chosen
    std::shared_ptr<const EntryLoad> load{};        // of a part, or of a page of the index
    std::size_t demanded = 0;                       // its share of LoadRoom::demanded
    std::size_t paid_bytes = 0;                     // exempt, or deducted in earlier turns
    std::string page_key{};                         // of the page of the index that is being loaded
    std::unique_ptr<StreamWatches::Watch> watch{};  // of a survey that waits, or has waited
  };
  using Jobs = std::list<Job>;
  using JobAt = Jobs::iterator;
  struct Followed {
    Jobs waiting;
    BootTime until{};
  };
  struct Ahead {
    PendingPage page;
    BootTime until{};
  };

  void on_applied(const QueueApplied& applied) override;
  void on_restored() override { is_restored_ = true; }
  const queue::Machine& machine() const { return replica_.state().machine(); }
  const queue::QueueRecord* stream_of(const Job& job) const;
  std::uint64_t to_stream_time(const queue::QueueRecord& stream, std::uint64_t wall_ms) const;

  // Each of these takes the job out of its list.
  void answer(Jobs& from, JobAt job, ReplicaAnswer answer);
  void begin(JobAt job, BootTime now, std::size_t& left);
  void survey(JobAt job, BootTime now, std::size_t& left);
  void at_end(JobAt job, BootTime now);
  void ask_quorum(JobAt job, BootTime now);
  void answer_as_leader(JobAt job);
  void admit(JobAt job, BootTime now);
  void finish(JobAt job, BootTime now);
  void finish_part(JobAt job);
  void finish_index_page(JobAt job, Ordinal offset, BootTime now);

  bool is_confirmed(const Job& job) const;
  void skip_unwanted_rows(Job& job) const;
  std::optional<Ordinal> missing_index_page(const Job& job) const;
  std::vector<LogItem> plan_from_disk(const queue::QueueRecord& record, const LogRead& request,
                                      std::size_t most_reads, std::size_t& reads) const;
  ReplicaAnswer page_answer(const Job& job, std::vector<LogItem> items) const;
  void read_ahead(LogRead request, const LogPage& page, BootTime now);
  void release(Job& job) const;
  void sweep(BootTime now);

  const GroupId id_;
  raft_group::GroupSet& groups_;
  QueueReplica& replica_;
  const LoadSetting& setting_;
  EntryLoader loader_;
  PaceCredits credits_;
  StreamWatches watches_;
  Jobs watching_;                         // surveys that wait for a change
  Jobs ready_;                            // new, or woken
  Jobs confirming_;                       // wait for the quorum
  Jobs queued_;                           // wait for their turn to read the disk
  Jobs loading_;                          // wait for the disk, and then for the pace of old data
  std::map<QueueId, Followed> followed_;  // the streams of reads that wait
  std::map<std::pair<QueueId, Ordinal>, Ahead> ahead_;  // by the read that is expected next
  BootTime asked_at_{}, swept_at_{};
  bool is_restored_ = false;
};

}  // namespace warren::queue_group
