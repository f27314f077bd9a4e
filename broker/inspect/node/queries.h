// The queries that nodes send each other, and the rows of their answers. Queries and rows can gain
// fields (row_codec.h), so add no kind merely to carry one. Pure values: any thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "broker/inspect/listings.h"
#include "broker/inspect/row_codec.h"
#include "broker/inspect/scope.h"
#include "broker/queue/ledger/ledger.h"
#include "broker/queue/limits/limit_forecast.h"

namespace warren {

// The values of InspectRequest.version.
inline constexpr std::uint32_t probe_version = 0;   // a CatchUpState in inspect::Form::sized
inline constexpr std::uint32_t counts_version = 6;  // rows in inspect::Form::full
inline constexpr std::uint32_t sized_version = 7;   // rows in inspect::Form::sized

enum class QueryKind : std::uint8_t {
  queues,            // QueueStats
  queue_sums,        // QueueStats, some for each vhost
  queue_sizes,       // SizeRow
  queue_memory,      // inspect::QueueMemory, some for each node
  vhosts,            // FlowRow
  exchanges,         // FlowRow
  activity,          // ActivityRow
  node,              // inspect::Node
  connections,       // inspect::Connection
  channels,          // inspect::Channel
  consumers,         // inspect::Consumer
  close_for_a_user,  // no rows
  reset,             // the node's name
  // A node that does not know one of the following answers with no rows.
  partitions,    // inspect::Partition
  elections,     // inspect::Election
  alarms,        // inspect::NodeAlarm
  drain,         // one text from the named node: its error, or empty
  revive,        // the same
  tls_sessions,  // inspect::TlsSession
  security,      // inspect::SecurityReport
  symptoms,      // inspect::Symptoms
  amqp10,        // inspect::Amqp10Connection
  disk_waits,    // inspect::DiskWaits
  auth_outages,  // inspect::AuthOutage
  notices,       // inspect::NodeNotice
  forecasts,     // queue::LimitForecast
  queue_ages,    // inspect::QueueAges
  activities,    // inspect::ConsumerActivity
  overdue,       // inspect::OverdueQueues

  log_states,         // inspect::LogState, of the named queues
  log_readers,        // inspect::LogReader
  log_publishers,     // inspect::LogPublisher
  log_subscriptions,  // inspect::LogSubscription

  links,         // inspect::FederationLink, of the links that the node owns
  restart_link,  // the id in `name`, if such a link is defined

  owner_usage,  // inspect::NodeUsage

  // Below feature level 6, the following are sent as texts: see legacy_queries.h.
  active_consumers,  // ActiveConsumer
  groups,            // inspect::Group
  digests,           // inspect::GroupDigest
  usage,             // UsageRow
  leaving,           // LeavingRow
  node_summary,      // inspect::Node, without `more`
  publishers,        // inspect::Publisher, of the first of `queues`
  close_connection,  // one text from the node that had the connection `name`
};

struct QueuesWithLimits {
  queue::NewLimits limits;
  std::vector<QueueId> queues;
};

struct Query {
  std::uint8_t asked = 0;  // an QueryKind
  inspect::Sampling sampling;
  std::string vhost;            // empty: all
  std::vector<QueueId> queues;  // none: all
  std::string name;             // of close_for_a_user: the user; of a listing: Scope::name
  std::string reason;           // for closing connections
  std::uint8_t measure = 0;     // of queue_sizes: an inspect::Measure; of log_states: a LogDetail
  std::uint8_t resettable = 0;  // of reset: a metrics::Resettable
  std::string node;             // the node to reset, drain or revive; empty: all
  static constexpr std::size_t positional_fields = 9;
  inspect::Unsent<inspect::Form> form = {};      // in which it arrived, and is answered
  std::vector<QueuesWithLimits> forecasts = {};  // of forecasts
  bool with_ledgers = false;                     // of queues and vhosts

  // Encodes the query for InspectRequest.kind, which must be text.
  std::string text(inspect::Form in_form) const;
  static std::optional<Query> of(std::string_view text, inspect::Form in_form);

  // Encodes a part of the answer.
  template <typename Row>
  std::string encode(const std::vector<Row>& rows) const {
    return inspect::encode_rows(rows, form.unsent);
  }
};

Query query_of(QueryKind asked, const inspect::Scope& scope);

struct Answer {
  std::string node;
  std::vector<std::string> parts;  // each has encoded rows
};

// The size of a queue whose measure is not 0.
struct SizeRow {
  QueueId queue;
  std::uint64_t size = 0;
};

// The messages that have ended with the deleted queues of a group.
struct EndedInGroup {
  struct OfVhost {
    queue::VhostKey vhost;
    std::uint64_t messages = 0;
  };
  GroupId group;
  std::vector<OfVhost> vhosts = {};
};

// What one reactor has counted for a vhost, or for one of its exchanges. A row without a vhost has
// the messages of all deleted vhosts.
struct FlowRow {
  std::string vhost, exchange;
  metrics::Reading<metrics::Flow> flow;
  metrics::Reading<metrics::ByteDirection> bytes;
  static constexpr std::size_t positional_fields = 4;
  std::vector<EndedInGroup> ended = {};  // in a row that has nothing else
};

// A node's share of one limit: metrics::UsageCount.
struct UsageRow {
  NodeId node;
  std::uint8_t what = 0;
  std::string owner;
  std::uint64_t count = 0;
};

struct LeavingRow {
  static constexpr std::string_view own_kind = "leaving";
  std::string kind;  // Warren 0.1.0 does not know the query, and answers with consumers
  NodeId node;
  std::uint8_t how = 0;  // a cluster::Leaving
};

// The activity of one reactor.
struct ActivityRow {
  std::string node;
  metrics::Reading<metrics::Churn> churn;
  metrics::Logins logins;
  std::vector<std::uint64_t> body_sizes;
};

}  // namespace warren
