// LogListings: the listings about streams. It asks the leaders for the streams' ends before it asks
// for the consumers' positions, so a slow answer never makes a consumer look further behind. A
// stream whose leader does not answer has no row and no lag. Owned by NodeInspector; any thread.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include "broker/base/pattern.h"
#include "broker/config/settings.h"
#include "broker/inspect/inspector.h"
#include "broker/inspect/node/scatter_gather.h"

namespace warren::inspect {

class LogListings {
 public:
  LogListings(const config::Settings& settings, const cluster::NodeStatus& status,
              ScatterGather& gather, runtime::Scheduler& worker);

  // Rows come sorted by stream id.
  void collect(const Scope& scope, Done<LogState> done);
  void collect(const Scope& scope, Done<LogPublisher> done);
  void collect(const Scope& scope, Done<LogSubscription> done);

  // Each returns a callback that adds the lag to the rows, and passes them to `done`. No query is
  // sent unless a row concerns a stream.
  Done<Queue> adding_lag(Done<Queue> done);
  Done<Consumer> adding_lag(Done<Consumer> done);
  // Of all streams and protocols.
  void all_readers(Done<LogReader> done);

 private:
  void ask_states(std::vector<QueueId> streams, LogDetail detail, Done<LogState> done);
  // Kafka's consumers have findings and metrics of their own, by group.
  enum class Readers : std::uint8_t { without_kafka, all };
  void add_readers(std::vector<LogState> states, Readers which, Done<LogState> done);
  // Adds the stream's names and threshold, and drops the rows of deleted streams and old leaders.
  void complete(std::vector<LogState>& states, LogDetail detail) const;
  template <typename Row>
  void ask_clients(QueryKind kind, const Scope& scope, Done<Row> done);

  const std::uint64_t behind_at_;
  const std::optional<Pattern> ignored_;
  const cluster::NodeStatus& status_;
  ScatterGather& gather_;
  runtime::Scheduler& worker_;
};

}  // namespace warren::inspect
