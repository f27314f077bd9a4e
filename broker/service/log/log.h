// Log: one reactor's interface for reading streams of every kind. It hides replicas and leaders,
// and checks no permissions. Every call is made on that reactor, and every callback runs
// there, never within the call. Reached through ReactorContext::log(); lives as long as the node.
// docs/internals/decisions/0048-reading-from-any-replica.md.
//
// Errors: 404 if the stream has been deleted. 406 if the queue is not a stream.
// 541 if no replica answered in time, or all have lost the data;
// the call may then be repeated.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <vector>

#include "broker/base/done.h"
#include "broker/base/ids.h"
#include "broker/queue_group/reads/log_read.h"
#include "broker/queue_group/reads/log_survey.h"

namespace warren::service {

using queue_group::Backlog;
using queue_group::Isolation;
using queue_group::LogBounds;
using queue_group::LogExtent;
using queue_group::LogExtents;
using queue_group::LogItem;
using queue_group::LogPage;
using queue_group::LogRead;
using queue_group::LogReplicas;
using queue_group::LogSurvey;

using LogReadId = Strong<struct LogReadIdTag, std::uint64_t>;  // never 0

class Log {
 public:
  virtual ~Log() = default;

  // Returns only replicated rows, from any replica. A read that waits has no time limit, and lasts
  // through failovers. The items keep whole log entries in memory, so ask only when the client has
  // room, and charge those that wait for it to the MemoryBudget.
  virtual LogReadId read(const LogRead& request, Done<LogPage> done) = 0;
  // The group's leader answers it. A deleted stream is no error here.
  virtual LogReadId survey(LogSurvey request, Done<LogExtents> done) = 0;
  // Its callback is not called. Does nothing if the read or the survey has completed.
  virtual void cancel(LogReadId id) = 0;
  // Fetches one of LogItem::parts, as the body of a content. `group` is LogPage::group. The result
  // is nullopt if retention has removed the part, which a queue::Hold prevents.
  virtual void read_part(GroupId group, MessageId part,
                         Done<std::optional<queue::Content>> done) = 0;

  // The leader answers these, so they reflect every write that was confirmed before the call.
  virtual void bounds(QueueId stream, Done<LogBounds> done) = 0;
  // The offset of the first committed row with that time or a later one, or else the stable offset.
  virtual void find_time(QueueId stream, std::uint64_t timestamp_ms, Done<Ordinal> done) = 0;
  virtual void replicas(QueueId stream, Done<LogReplicas> done) = 0;
  // Asks that node whether it has a current replica of the group, which holds `stream`. A node that
  // does not answer has none, but that result can take seconds.
  virtual void check_current(NodeId node, GroupId group, QueueId stream,
                             std::function<void(bool)> done) = 0;

  // The other nodes that are connected, and are not known to hang or to be cut off.
  virtual std::vector<NodeId> responsive_nodes() const = 0;
  // The other nodes that refuse clients because of their broken links.
  virtual std::vector<NodeId> stranded_nodes() const { return {}; }
  // True if a majority of the nodes is silent, but not known to have stopped.
  virtual bool may_be_cut_off() const { return false; }
};

}  // namespace warren::service
