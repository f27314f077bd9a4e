// ReplicaLog: implements Log for one reactor. It decides which replica gets each query, and when to
// ask again. Reads that wait at the same offset share one query. Lives on that reactor.
// docs/internals/decisions/0048-reading-from-any-replica.md.
#pragma once

#include <cstddef>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <tuple>
#include <vector>

#include "broker/catalog/snapshot.h"
#include "broker/runtime/timer.h"
#include "broker/service/callback_guard.h"
#include "broker/service/log/log.h"
#include "broker/service/log/replica_access.h"

namespace warren::service {

class ReplicaLog final : public Log {
 public:
  // `time_limit` applies to every call but a read that waits.
  ReplicaLog(runtime::Scheduler& reactor, ReplicaAccess& replicas, Milliseconds time_limit);

  // Call it before any client of this reactor sees the catalog.
  void on_catalog(std::shared_ptr<const catalog::Snapshot> catalog);

  LogReadId read(const LogRead& request, Done<LogPage> done) override;
  LogReadId survey(LogSurvey request, Done<LogExtents> done) override;
  void cancel(LogReadId id) override;
  void read_part(GroupId group, MessageId part, Done<std::optional<queue::Content>> done) override;
  void bounds(QueueId stream, Done<LogBounds> done) override;
  void find_time(QueueId stream, std::uint64_t timestamp_ms, Done<Ordinal> done) override;
  void replicas(QueueId stream, Done<LogReplicas> done) override;
  void check_current(NodeId node, GroupId group, QueueId stream,
                     std::function<void(bool)> done) override;
  std::vector<NodeId> responsive_nodes() const override { return replicas_.responsive_nodes(); }
  std::vector<NodeId> stranded_nodes() const override { return replicas_.stranded_nodes(); }
  bool may_be_cut_off() const override { return replicas_.may_be_cut_off(); }

 private:
  using Answer = queue_group::ReplicaAnswer;
  using CallId = Strong<struct LogCallIdTag, std::uint64_t>;
  using ReadKey = std::tuple<QueueId, Ordinal, bool, std::optional<Ordinal>, Isolation>;

  enum class Stage : std::uint8_t {
    asking,
    queued,   // waits for room among the pages that other nodes are sending
    resting,  // no replica could answer
    paused,
    failing,  // its error has been posted
  };
  struct Waiter {
    LogReadId id;
    LogRead request;
    Done<Answer> done;
  };
  // One query, with everybody who waits for its answer. A round asks each member at most once.
  struct Call {
    queue_group::ReplicaQuery query;
    std::vector<Waiter> waiters{};
    BootTime deadline{};
    Stage stage = Stage::asking;
    NodeId asked{};
    std::shared_ptr<const void> attempt{};  // resetting it abandons the query that is under way
    std::vector<NodeId> tried{};            // in this round
    std::vector<NodeId> lacking{};          // of those, the members that cannot read the data
    Ordinal missing{};
    NodeId hint{};
    bool is_in_window = false;
    bool is_probe = false;  // it is repeated on behalf of all resting calls of its group
    bool is_at_end = false;

    void begin_round() {
      tried.clear();
      lacking.clear();
      hint = {};
      is_at_end = false;
    }
  };
  struct Sources {
    NodeId reader, leader;  // the other nodes that last answered such questions
    std::deque<CallId> resting;
  };

  static ReadKey key_of(const LogRead& read);
  LogReadId begin(const queue_group::ReplicaQuery& query, Done<Answer> done);
  bool is_deleted(QueueId stream) const;
  bool is_paused(const Call& call) const;
  Result<const catalog::GroupInfo*> locate(queue_group::ReplicaQuery& query) const;
  void dispatch(CallId id);
  NodeId choose(const Call& call, const catalog::GroupInfo& group);
  void send(CallId id, Call& call, NodeId node);
  void on_answer(CallId id, Answer answer);
  void end_attempt(Call& call);
  void fill_window();
  void rest(CallId id, Call& call);
  void wake_resting(Sources& sources, std::size_t count, bool as_probes);
  void fail_later(CallId id, Call& call, Error error);
  std::vector<Waiter> take(CallId id);
  void finish(CallId id, Result<Answer> result);
  void watch_later();
  void watch();

  runtime::Scheduler& reactor_;
  ReplicaAccess& replicas_;
  const Milliseconds time_limit_;
  std::shared_ptr<const catalog::Snapshot> catalog_ = std::make_shared<const catalog::Snapshot>();
  std::uint64_t last_id_ = 0;
  std::map<CallId, Call> calls_;
  std::map<ReadKey, CallId> shared_;
  std::map<LogReadId, CallId> waiters_;
  std::map<GroupId, Sources> sources_;
  std::map<QueueId, Ordinal> remote_ends_;  // of the streams that are read from other nodes
  std::deque<CallId> queued_;
  std::size_t in_window_ = 0;
  std::size_t remote_waits_ = 0;  // unanswered, including the abandoned ones
  runtime::Timer retry_timer_, watch_timer_;
  CallbackGuard guard_;
};

}  // namespace warren::service
