// A question about a stream for one replica, on this node or another, and the replica's answer.
// Plain values: any thread.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>

#include "broker/base/clock.h"
#include "broker/queue_group/reads/log_read.h"
#include "broker/queue_group/reads/log_survey.h"

namespace warren::queue_group {

// The numbers of both enums are sent between nodes.
enum class LogQuestion : std::uint8_t {
  read = 0,
  part = 1,
  bounds = 2,
  time = 3,
  replicas = 4,
  survey = 5,
};

enum class ReplicaVerdict : std::uint8_t {
  unavailable = 0,  // the replica is absent, stale, not the leader, or its disk does not answer
  answered = 1,
  at_end = 2,   // a read that waits got no row in its time, although the replica is current
  missing = 3,  // the replica cannot read the data
  deleted = 4,
};

struct ReplicaQuery {
  LogQuestion question = LogQuestion::read;
  GroupId group{};
  LogRead read{};  // other questions use only its stream
  MessageId part{};
  std::uint64_t timestamp_ms = 0;
  BootTime wait{0};  // how long a read or a survey that waits may stay; `never` is allowed
  std::shared_ptr<const LogSurvey> survey{};  // set for that question, and only then

  bool waits() const { return question == LogQuestion::read && read.waits; }
  bool names_stream() const { return question != LogQuestion::part && !survey; }
  bool reads_bodies() const { return question <= LogQuestion::part; }
};

struct ReplicaAnswer {
  ReplicaVerdict verdict = ReplicaVerdict::unavailable;
  NodeId leader{};  // if the replica knows it
  LogPage page{};   // for a part, it has one item, or none if the part was removed
  LogBounds bounds{};
  Ordinal offset{};  // that a time has, or that is missing
  LogReplicas replicas{};
  LogExtents extents{};
};

// Receives the answer once, on any thread. It must only post.
struct ReplicaAsker {
  std::function<void(ReplicaAnswer)> done;
  // If this is set and expires, the query is dropped without an answer.
  std::optional<std::weak_ptr<const void>> interest{};

  bool has_left() const { return interest && interest->expired(); }
};

}  // namespace warren::queue_group
