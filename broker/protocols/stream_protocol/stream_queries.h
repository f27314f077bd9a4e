// StreamQueries: answers the requests that change nothing. Several may wait for their leaders at
// once, so their responses can come after those of later requests. A call returns its error if that
// is known at once. Owned by the session; lives on its reactor.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <vector>

#include "broker/protocols/stream_protocol/connection_context.h"
#include "broker/service/callback_guard.h"
#include "broker/service/log/log.h"
#include "broker/service/log/stream_calls.h"

namespace warren::stream_protocol {

class StreamQueries {
 public:
  explicit StreamQueries(ConnectionContext& context)
      : context_(context), producers_(context.client.context()) {}

  Result<void> run(const Metadata& command);
  Result<void> run(const StreamStats& command);
  Result<void> run(const QueryPublisherSequence& command);
  Result<void> run(const Route& command);
  Result<void> run(const Partitions& command);

  // True if no further request may start.
  bool is_busy() const { return waiting_ >= max_waiting; }
  bool is_idle() const { return waiting_ == 0; }
  void on_tick(BootTime now);
  // The requests that are under way get no response.
  void cancel() { guard_.cut(); }

 private:
  // A Metadata request counts once more for each of its streams.
  static constexpr std::size_t max_waiting = 256;

  struct MetadataQuery {
    Metadata command;
    std::map<GroupId, service::LogReplicas> groups;  // empty replicas: the leader has not answered
    std::size_t undecided = 0;
    BootTime deadline{};
  };

  void on_replicas(std::uint64_t number, GroupId group, const Result<service::LogReplicas>& result);
  void answer_metadata(std::uint64_t number);

  ConnectionContext& context_;
  service::StreamCalls producers_;
  std::map<std::uint64_t, MetadataQuery> metadata_;  // the oldest first
  std::uint64_t last_number_ = 0;
  std::size_t waiting_ = 0;
  service::CallbackGuard guard_;
};

}  // namespace warren::stream_protocol
