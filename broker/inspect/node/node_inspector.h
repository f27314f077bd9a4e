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

#include "broker/cluster/departure.h"
#include "broker/config/settings.h"
#include "broker/inspect/inspector.h"
#include "broker/inspect/node/gatherer.h"
#include "broker/inspect/node/node_answers.h"
#include "broker/inspect/node/queue_index.h"
#include "broker/protocols/amqp091/listener.h"
#include "broker/protocols/http/local_login.h"

namespace warren {

class NodeInspector final : public inspect::Inspector {
 public:
  // A long listing must hold up neither clients nor other nodes, and not the watch of alarms.
  struct Threads {
    runtime::Scheduler& worker;  // joins the nodes' rows
    runtime::Scheduler& writer;  // runs what is put aside
  };

  NodeInspector(const config::Settings& settings, const cluster::Standing& standing,
                peers::Wire& wire, Threads threads);

  NodeAnswers& own() { return own_; }
  // All alarms of the cluster, in words.
  void set_alarm_texts(std::vector<std::string> texts) {
    std::lock_guard lock(mutex_);
    alarm_texts_ = std::move(texts);
  }
  // How far the other nodes are on their way out, of all that can be reached.
  void collect_leaving(std::function<void(std::map<NodeId, cluster::Leaving>)> done);
  NodeId self_id() const { return standing_.self; }
  const http::LocalLogin& local_login() const { return local_login_; }
  // Of any node. `done` says whether there was one of that name.
  void close_connection(const std::string& name, const std::string& reason,
                        std::function<void(bool)> done);
  void close_connections_of(const std::string& user, const std::string& reason,
                            std::function<void()> done);
  // Asks the other nodes what their clients take of the limits of vhosts and users, where there are
  // any: for those of this node to count with it.
  void ask_usage();

  using Inspector::collect;
  void page(const inspect::Scope& scope, inspect::QueueChoice choice,
            std::move_only_function<void(inspect::Page<inspect::Queue>)> done) override;
  void collect(const inspect::Scope& scope, inspect::Done<inspect::QueueMemory> done) override;
  void collect(const inspect::Scope& scope, inspect::Done<inspect::Exchange> done) override;
  void collect(const inspect::Scope& scope, inspect::Done<inspect::Binding> done) override;
  void collect(const inspect::Scope& scope, inspect::Done<inspect::Connection> done) override;
  void collect(const inspect::Scope& scope, inspect::Done<inspect::Channel> done) override;
  void collect(const inspect::Scope& scope, inspect::Done<inspect::Consumer> done) override;
  void collect(const inspect::Scope& scope, inspect::Done<inspect::Permission> done) override;
  void collect(const inspect::Scope& scope, inspect::Done<inspect::Vhost> done) override;
  void collect(const inspect::Scope& scope, inspect::Done<inspect::User> done) override;
  void collect(const inspect::Scope& scope, inspect::Done<inspect::Node> done) override;
  void collect(const inspect::Scope& scope, inspect::Done<inspect::Group> done) override;
  void collect(const inspect::Scope& scope, inspect::Done<inspect::GroupDigest> done) override;
  void publishers(const std::string& vhost, const std::string& queue,
                  std::move_only_function<void(inspect::Publishers)> done) override;
  void reset(metrics::Resettable what, const std::string& node,
             inspect::Done<std::string> done) override;
  void status(std::move_only_function<void(inspect::Status)> done) override;
  inspect::Status own_status() override;
  void run_aside(std::move_only_function<void()> work) override { writer_.post(std::move(work)); }
  std::string not_serving_reason() override { return own_.not_serving_reason(); }
  std::optional<inspect::Login> login(const std::string& user, const std::string& password,
                                      bool loopback) override;

 private:
  std::vector<std::string> alarm_texts() const {
    std::lock_guard lock(mutex_);
    return alarm_texts_;
  }

  template <typename Row>
  void gather_clients(const Question& question, std::string released_kind, inspect::Done<Row> done);
  void add_counts(std::vector<inspect::Vhost> vhosts, const inspect::Scope& scope,
                  inspect::Done<inspect::Vhost> done);
  std::vector<inspect::Node> all_nodes(const std::vector<inspect::Node>& running) const;
  std::optional<inspect::Login> check_login(const std::string& user, const std::string& password,
                                            bool loopback) const;

  const config::Settings& settings_;
  const cluster::Standing& standing_;
  peers::Wire& wire_;
  runtime::Scheduler& worker_;
  runtime::Scheduler& writer_;
  Gatherer gather_{standing_, wire_, worker_};
  QueueIndex index_;
  NodeAnswers own_;
  const http::LocalLogin local_login_;
  mutable std::mutex mutex_;
  std::vector<std::string> alarm_texts_;
};

}  // namespace warren
