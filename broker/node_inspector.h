// NodeInspector: answers listings: definitions from the newest catalog, what only their node knows
// (connections, counts, memory) from every node that answers. Owned by Node; any thread.
#pragma once

#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "broker/cluster.h"
#include "broker/cluster/departure.h"
#include "broker/config/settings.h"
#include "broker/inspect/inspector.h"
#include "broker/protocols/amqp091/listener.h"
#include "broker/protocols/http/local_login.h"

namespace warren {

// What a queue's leader knows of it.
struct QueueTally {
  QueueId queue;
  std::string node;
  std::uint64_t ready = 0, unacknowledged = 0, consumers = 0, bytes = 0, delayed = 0, dead = 0;
};

// Whom a queue with a single active consumer serves, as its leader knows.
struct ActiveConsumer {
  std::string vhost, queue;
  std::string node;  // the consumer's
  ConsumerNumber number;
  auto operator<=>(const ActiveConsumer&) const = default;
};

// What a node's clients take of one limit: metrics::UsageCount.
struct UsageRow {
  NodeId node;
  std::uint8_t what = 0;
  std::string owner;
  std::uint64_t count = 0;
};

class NodeInspector final : public inspect::Inspector {
 public:
  NodeInspector(const config::Settings& settings, cluster::Cluster& cluster);
  // Once the front end listens; null again before it goes.
  void set_front_end(std::shared_ptr<amqp091::ListenerGroup> front_end);
  std::shared_ptr<amqp091::ListenerGroup> front_end() const;
  // What this node tells of itself; and all alarms of the cluster, in words. The others hear of no
  // memory alarm while it catches up after its start: it needs that memory for a while, and holding
  // up all who publish elsewhere would not help it.
  void set_own_alarms(bool memory, bool disk) {
    memory_alarm_ = memory;
    disk_alarm_ = disk;
  }
  void set_alarm_texts(std::vector<std::string> texts) {
    std::lock_guard lock(mutex_);
    alarm_texts_ = std::move(texts);
  }
  // What this node still lacks after its start, in words; empty: nothing.
  void set_missing(std::string missing) {
    std::lock_guard lock(mutex_);
    missing_ = std::move(missing);
  }
  // How far this node is on its way out, for the others; and how far they are, of all that can be
  // reached.
  void set_leaving(cluster::Leaving leaving) { leaving_ = leaving; }
  void collect_leaving(std::function<void(std::map<NodeId, cluster::Leaving>)> done);
  NodeId self_id() const { return cluster_.self(); }
  const http::LocalLogin& local_login() const { return local_login_; }
  // Of any node. `done` says whether there was one of that name.
  void close_connection(const std::string& name, const std::string& reason,
                        std::function<void(bool)> done);
  // Asks the other nodes what their clients take of the limits of vhosts and users, where there are
  // any: for those of this node to count with it.
  void ask_usage();

  void collect(const std::string& vhost, inspect::Done<inspect::Queue> done) override;
  void collect(const std::string& vhost, inspect::Done<inspect::Exchange> done) override;
  void collect(const std::string& vhost, inspect::Done<inspect::Binding> done) override;
  void collect(const std::string& vhost, inspect::Done<inspect::Connection> done) override;
  void collect(const std::string& vhost, inspect::Done<inspect::Channel> done) override;
  void collect(const std::string& vhost, inspect::Done<inspect::Consumer> done) override;
  void collect(const std::string& vhost, inspect::Done<inspect::Permission> done) override;
  void collect(const std::string& vhost, inspect::Done<inspect::Vhost> done) override;
  void collect(const std::string& vhost, inspect::Done<inspect::User> done) override;
  void collect(const std::string& vhost, inspect::Done<inspect::Node> done) override;
  void collect(const std::string& vhost, inspect::Done<inspect::Group> done) override;
  void collect(const std::string& vhost, inspect::Done<inspect::GroupDigest> done) override;
  void publishers(const std::string& vhost, const std::string& queue,
                  std::move_only_function<void(inspect::Publishers)> done) override;
  void status(std::move_only_function<void(inspect::Status)> done) override;
  std::string not_serving_reason() override;
  std::optional<inspect::Login> login(const std::string& user, const std::string& password,
                                      bool loopback) override;

 private:
  bool catches_up() const;
  // What other nodes ask this one for; see Cluster::set_local_rows.
  void local_rows(const std::string& kind, std::function<void(std::string)> done);
  void local_clients(const std::string& kind, std::function<void(std::string)> done);
  // False: something else is asked for.
  bool local_publishers(std::string_view kind, const std::function<void(std::string)>& done);
  bool local_closing(std::string_view kind, const std::function<void(std::string)>& done);
  std::vector<inspect::Publisher> publishers_of(cluster::Lane& lane, QueueId queue) const;
  std::vector<inspect::Group> groups_of(cluster::Lane& lane) const;
  std::vector<inspect::GroupDigest> digests_of(cluster::Lane& lane) const;
  std::vector<QueueTally> tallies_of(cluster::Lane& lane) const;
  std::vector<ActiveConsumer> active_consumers_of(cluster::Lane& lane) const;
  inspect::Node self() const;
  std::vector<UsageRow> own_usage() const;
  std::vector<std::string> alarm_texts() const {
    std::lock_guard lock(mutex_);
    return alarm_texts_;
  }

  template <typename Row>
  void gather(const std::string& kind, std::function<void(std::vector<Row>)> done);

  const config::Settings& settings_;
  cluster::Cluster& cluster_;
  const std::uint64_t started_ms_;
  const http::LocalLogin local_login_;
  std::atomic<bool> memory_alarm_{false}, disk_alarm_{false};
  mutable std::mutex mutex_;
  std::vector<std::string> alarm_texts_;
  std::string missing_ = "its replicas have not been looked at yet";
  std::atomic<cluster::Leaving> leaving_{cluster::Leaving::no};
  std::shared_ptr<amqp091::ListenerGroup> front_end_;
};

}  // namespace warren
