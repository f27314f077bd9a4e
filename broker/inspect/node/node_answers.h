// NodeAnswers: what this node tells of itself, to whichever node gathers a listing. Owned by
// NodeInspector; any thread.
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>

#include "broker/cluster/departure.h"
#include "broker/cluster/lanes.h"
#include "broker/config/settings.h"
#include "broker/inspect/node/lane_rows.h"
#include "broker/inspect/node/questions.h"
#include "broker/inspect/node/queue_watch.h"
#include "broker/inspect/row_codec.h"
#include "broker/protocols/amqp091/listener.h"

namespace warren {

inline constexpr std::uint32_t rows_version = 3;  // of broker/inspect/listings.h as rows
inline constexpr std::string_view leaving_question = "leaving";
inline constexpr std::string_view publishers_question = "publishers of ";  // and the queue's id
// Then the name, a line end, and the reason.
inline constexpr std::string_view close_question = "close connection ";

// What a node's clients take of one limit: metrics::UsageCount.
struct UsageRow {
  NodeId node;
  std::uint8_t what = 0;
  std::string owner;
  std::uint64_t count = 0;
};

struct LeavingRow {
  std::string kind;  // Warren 0.1.0 answers with rows of another kind
  NodeId node;
  std::uint8_t how = 0;
};

class NodeAnswers {
 public:
  NodeAnswers(const config::Settings& settings, const cluster::Standing& standing);

  void start(peers::Wire& wire, const cluster::Lanes& lanes);  // it answers from now on
  // Once the front end listens; null again before it goes.
  void set_front_end(std::shared_ptr<amqp091::ListenerGroup> front_end);
  std::shared_ptr<amqp091::ListenerGroup> front_end() const;
  // The others hear of no memory alarm while the node catches up after its start: it needs that
  // memory for a while, and holding up all who publish elsewhere would not help it.
  void set_alarms(bool memory, bool disk);
  void set_limits(std::uint64_t memory, std::uint64_t disk_free) {
    memory_limit_ = memory;
    disk_free_limit_ = disk_free;
  }
  // What the node still lacks after its start, in words; empty: nothing.
  void set_missing(std::string missing);
  // It blocks nobody and fails no health check: a cluster without a secret works.
  void set_secret_alarm(const std::string& text);
  std::string secret_alarm() const;
  void set_leaving(cluster::Leaving leaving) { leaving_ = leaving; }

  std::string not_serving_reason() const;
  inspect::Node self() const;
  // The same with its `more`, but for what reactors count.
  inspect::Node self(const metrics::Moments& moments) const;

  // To be the observer of all lanes' leaders.
  QueueWatch& watch() { return watch_; }
  void count_http_login(bool succeeded);
  metrics::Logins http_logins() const;

 private:
  using Rows = std::function<void(std::string)>;
  void answer(const cluster::Lanes& lanes, std::string_view kind, const Rows& done) const;
  void answer(const cluster::Lanes& lanes, const Question& question, const Rows& done);
  void reset(metrics::Resettable what);
  void list_clients(Asked asked, const amqp091::ListingWish& wish, inspect::Form form,
                    Rows done) const;
  void note_resources(const inspect::Node& row) const;
  void close_connection(std::string_view name_and_reason, const Rows& done) const;
  std::vector<UsageRow> own_usage() const;
  bool catches_up() const;

  const config::Settings& settings_;
  const cluster::Standing& standing_;
  const std::uint64_t started_ms_;
  std::atomic<bool> memory_alarm_{false}, disk_alarm_{false};
  std::atomic<std::uint64_t> memory_limit_{settings_.memory_limit},
      disk_free_limit_{settings_.disk_free_limit};
  std::atomic<cluster::Leaving> leaving_{cluster::Leaving::no};
  mutable std::mutex mutex_;
  std::string secret_alarm_;
  std::string missing_ = "its replicas have not been looked at yet";
  std::shared_ptr<amqp091::ListenerGroup> front_end_;
  metrics::Logins http_logins_;
  // Noted whenever the node is asked about itself, which the watch of its alarms does regularly.
  mutable metrics::Meter<metrics::Resource> resources_{metrics::Keep::day};
  QueueWatch watch_;
};

}  // namespace warren
