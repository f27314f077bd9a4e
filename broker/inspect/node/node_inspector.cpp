#include "broker/inspect/node/node_inspector.h"

#include <algorithm>
#include <set>
#include <utility>

#include "broker/auth/password.h"
#include "broker/catalog/queue_settings.h"
#include "broker/inspect/node/queue_rows.h"
#include "broker/protocols/http/arguments.h"

namespace warren {

namespace {

std::string name_of(const catalog::PolicyInfo* policy) {
  return policy == nullptr ? std::string() : policy->name;
}

bool in_vhost(const std::string& wanted, const std::string& vhost) {
  return wanted.empty() || wanted == vhost;
}

// For more than these, a node tells of all its queues.
constexpr std::size_t most_named_queues = 2000;

Question question_of(Asked asked, const inspect::Scope& scope) {
  return {std::to_underlying(asked), scope.sampling.value_or(inspect::Sampling()), scope.vhost};
}

// Null: none. REQUIRES: they are sorted by name.
template <typename Row>
Row* find(std::vector<Row>& rows, const std::string& name) {
  const auto at = std::ranges::lower_bound(rows, name, {}, &Row::name);
  return at != rows.end() && at->name == name ? &*at : nullptr;
}

void add_tally(auto& row, const QueueTally& tally) {
  row.messages_ready += tally.ready;
  row.messages_unacknowledged += tally.unacknowledged;
  row.messages_delayed += tally.delayed;
  row.messages_dlx += tally.dead;
  row.consumers += tally.consumers;
}

// A released node tells of each queue, and names no vhost.
void add_sums(std::vector<inspect::Vhost>& vhosts, const std::vector<QueueTally>& sums,
              const catalog::Snapshot* catalog) {
  for (const QueueTally& sum : sums) {
    const catalog::QueueInfo* queue = catalog == nullptr ? nullptr : catalog->queue(sum.queue);
    if (inspect::Vhost* vhost = find(vhosts, queue == nullptr ? sum.more.vhost : queue->vhost)) {
      add_tally(*vhost, sum);
      vhost->lengths += sum.more.lengths;
    }
  }
}

}  // namespace

NodeInspector::NodeInspector(const config::Settings& settings, const cluster::Standing& standing,
                             peers::Wire& wire, Threads threads)
    : settings_(settings),
      standing_(standing),
      wire_(wire),
      worker_(threads.worker),
      writer_(threads.writer),
      own_(settings, standing) {}

void NodeInspector::collect_leaving(std::function<void(std::map<NodeId, cluster::Leaving>)> done) {
  std::map<NodeId, cluster::Leaving> nodes;
  for (NodeId node : wire_.reachable_nodes())
    if (node != self_id()) nodes.emplace(node, cluster::Leaving::no);
  gather_.answers(std::string(leaving_question),
                  [nodes = std::move(nodes),
                   done = std::move(done)](const std::vector<std::string>& answers) mutable {
                    for (const std::string& answer : answers)
                      for (const LeavingRow& row : inspect::decode_rows<LeavingRow>(answer))
                        if (const auto node = nodes.find(row.node);
                            row.kind == leaving_question && node != nodes.end())
                          node->second = static_cast<cluster::Leaving>(row.how);
                    done(std::move(nodes));
                  });
}

void NodeInspector::close_connection(const std::string& name, const std::string& reason,
                                     std::function<void(bool)> done) {
  gather_.answers(std::string(close_question) + name + "\n" + reason,
                  [done = std::move(done)](const std::vector<std::string>& answers) {
                    done(std::ranges::find(answers, "closed") != answers.end());
                  });
}

void NodeInspector::publishers(const std::string& vhost, const std::string& queue,
                               std::move_only_function<void(inspect::Publishers)> done) {
  const auto catalog = standing_.catalog();
  const catalog::QueueInfo* info = catalog ? catalog->queue(vhost, queue) : nullptr;
  if (info == nullptr) return done({});
  auto shared = std::make_shared<decltype(done)>(std::move(done));
  gather_.answers(std::string(publishers_question) + std::to_string(info->id.value),
                  [shared](const std::vector<std::string>& answers) {
                    inspect::Publishers found;
                    found.queue_exists = true;
                    for (const std::string& answer : answers)
                      for (auto& row : inspect::decode_rows<inspect::Publisher>(answer))
                        if (row.publisher.empty())
                          found.leader_answered = true;
                        else
                          found.rows.push_back(std::move(row));
                    (*shared)(std::move(found));
                  });
}

void NodeInspector::reset(metrics::Resettable what, const std::string& node,
                          inspect::Done<std::string> done) {
  Question question = question_of(Asked::reset, {});
  question.resettable = std::to_underlying(what);
  question.node = node;
  gather_.counts(question, std::move(done));
}

void NodeInspector::ask_usage() {
  const auto catalog = standing_.catalog();
  if (!catalog || !catalog->has_limits()) return;
  gather_.rows<UsageRow>("usage", [this, own = self_id()](const std::vector<UsageRow>& rows) {
    std::vector<metrics::UsageCount> others;
    for (const UsageRow& row : rows)
      if (row.node != own)
        others.push_back({static_cast<metrics::Used>(row.what), row.owner, row.count});
    if (const auto front_end = own_.front_end()) front_end->usage().set_elsewhere(others);
  });
}

// --- Listings of the cluster

void NodeInspector::page(const inspect::Scope& scope, inspect::QueueChoice choice,
                         std::move_only_function<void(inspect::Page<inspect::Queue>)> done) {
  auto list = [this, scope, choice,
               done = std::move(done)](const std::vector<SizeRow>& sizes) mutable {
    const auto catalog = standing_.catalog();
    if (!catalog) return done({});
    auto chosen = index_.choose(catalog, scope.vhost, choice, sizes, worker_.now());
    if (chosen.rows.empty()) return done({chosen.seen, chosen.matching, {}});
    Question question = question_of(Asked::queues, scope);
    if (chosen.rows.size() <= most_named_queues)
      for (const catalog::QueueInfo* queue : chosen.rows)
        question.queues.push_back(queue->id);
    gather_.counts<QueueTally>(
        question, "tallies",
        [this, catalog, chosen = std::move(chosen),
         done = std::move(done)](std::vector<QueueTally> tallies) mutable {
          done({chosen.seen, chosen.matching,
                queue_rows(*catalog, chosen.rows, std::move(tallies), wire_.reachable_nodes())});
        });
  };
  if (choice.measure == inspect::Measure::none)
    return worker_.post([list = std::move(list)]() mutable { list({}); });
  Question question = question_of(Asked::queue_sizes, scope);
  question.measure = std::to_underlying(choice.measure);
  gather_.counts<SizeRow>(question, std::move(list));
}

void NodeInspector::collect(const inspect::Scope&, inspect::Done<inspect::QueueMemory> done) {
  gather_.counts(question_of(Asked::queue_memory, {}), std::move(done));
}

void NodeInspector::collect(const inspect::Scope& scope, inspect::Done<inspect::Exchange> done) {
  auto list = [this, vhost = scope.vhost,
               done = std::move(done)](const std::vector<FlowRow>& counted) mutable {
    std::map<catalog::PairKey, metrics::Reading<metrics::Flow>> flows;
    for (const FlowRow& row : counted)
      flows[{row.vhost, row.exchange}] += row.flow;
    std::vector<inspect::Exchange> rows;
    if (auto catalog = standing_.catalog())
      catalog->for_each_exchange([&](const catalog::ExchangeInfo& info) {
        if (in_vhost(vhost, info.vhost))
          rows.push_back({info.vhost, info.name, info.type, info.durable, info.auto_delete,
                          info.internal, http::rows_of(info.arguments, info.arguments_octets),
                          name_of(catalog->policies()->matching(info).user),
                          std::move(flows[{info.vhost, info.name}])});
      });
    done(std::move(rows));
  };
  if (!scope.sampling) return worker_.post([list = std::move(list)]() mutable { list({}); });
  gather_.counts<FlowRow>(question_of(Asked::exchanges, scope), std::move(list));
}

void NodeInspector::collect(const inspect::Scope& scope, inspect::Done<inspect::Binding> done) {
  worker_.post([this, catalog = standing_.catalog(), scope, done = std::move(done)]() mutable {
    if (!catalog) return done({});
    std::vector<inspect::Binding> rows;
    inspect::QueueChoice choice;
    if (!scope.queue.empty()) choice.name = scope.queue;
    // Every queue is bound to the default exchange by its name.
    const auto queues = index_.choose(catalog, scope.vhost, choice, {}, worker_.now());
    for (const catalog::QueueInfo* queue : queues.rows)
      rows.push_back({queue->vhost, "", queue->name, false, queue->name});
    catalog->for_each_binding([&](const catalog::BindingInfo& info) {
      if (in_vhost(scope.vhost, info.vhost) && (!choice.name || info.destination == scope.queue))
        rows.push_back({info.vhost, info.source, info.destination,
                        info.kind == catalog::DestinationKind::exchange, info.routing_key,
                        http::rows_of(info.arguments), info.arguments_octets});
    });
    done(std::move(rows));
  });
}

namespace {

// Nobody is active of a queue with a single active consumer until its leader says who. False: there
// is none.
bool await_leaders(const catalog::Snapshot& catalog, std::vector<inspect::Consumer>& rows) {
  bool found = false;
  for (inspect::Consumer& row : rows) {
    const catalog::QueueInfo* queue = catalog.queue(row.vhost, row.queue);
    if (queue == nullptr || !catalog::is_single_active(queue->arguments)) continue;
    row.active = false;
    row.activity_status = "waiting";
    found = true;
  }
  return found;
}

void mark_active(std::vector<inspect::Consumer>& rows, const std::set<ActiveConsumer>& active) {
  for (inspect::Consumer& row : rows) {
    if (!active.contains({row.vhost, row.queue, row.node, row.number})) continue;
    row.active = true;
    row.activity_status = "single_active";
  }
}

}  // namespace

template <typename Row>
void NodeInspector::gather_clients(const Question& question, std::string released_kind,
                                   inspect::Done<Row> done) {
  auto tell = [vhost = question.vhost, done = std::move(done)](std::vector<Row> rows) mutable {
    std::erase_if(rows, [&](const Row& row) { return !in_vhost(vhost, row.vhost); });
    done(std::move(rows));
  };
  gather_.counts<Row>(question, std::move(released_kind), std::move(tell));
}

void NodeInspector::collect(const inspect::Scope& scope, inspect::Done<inspect::Connection> done) {
  gather_clients(question_of(Asked::connections, scope), "connections", std::move(done));
}
void NodeInspector::collect(const inspect::Scope& scope, inspect::Done<inspect::Channel> done) {
  gather_clients(question_of(Asked::channels, scope), "channels", std::move(done));
}

// Which one of several is active only the leader of their queue knows: it is asked if need be.
void NodeInspector::collect(const inspect::Scope& scope, inspect::Done<inspect::Consumer> done) {
  const auto catalog = standing_.catalog();
  Question question = question_of(Asked::consumers, scope);
  if (const auto* queue = catalog ? catalog->queue(scope.vhost, scope.queue) : nullptr)
    question.queues = {queue->id};
  auto tell = [this, catalog, queue = scope.queue,
               done = std::move(done)](std::vector<inspect::Consumer> rows) mutable {
    if (!queue.empty()) std::erase_if(rows, [&](const auto& row) { return row.queue != queue; });
    if (!catalog || !await_leaders(*catalog, rows)) return done(std::move(rows));
    gather_.rows<ActiveConsumer>("active_consumers",
                                 [done = std::move(done), rows = std::move(rows)](
                                     const std::vector<ActiveConsumer>& active) mutable {
                                   mark_active(rows, {active.begin(), active.end()});
                                   done(std::move(rows));
                                 });
  };
  gather_clients<inspect::Consumer>(question, "consumers", std::move(tell));
}

// Released nodes close one connection at a time.
void NodeInspector::close_connections_of(const std::string& user, const std::string& reason,
                                         std::function<void()> done) {
  auto close_rest = [this, user, reason,
                     done = std::move(done)](const std::vector<inspect::Connection>& rows) {
    for (const inspect::Connection& row : rows)
      if (row.user == user && !row.state.starts_with("clos"))
        close_connection(row.name, reason, [](bool) {});
    done();
  };
  gather_.counts<inspect::Connection>(
      {.asked = std::to_underlying(Asked::close_for_a_user), .user = user, .reason = reason},
      "connections", std::move(close_rest));
}

void NodeInspector::collect(const inspect::Scope& scope, inspect::Done<inspect::Permission> done) {
  std::vector<inspect::Permission> rows;
  if (auto catalog = standing_.catalog())
    catalog->for_each_permission([&](const catalog::PermissionInfo& info) {
      if (in_vhost(scope.vhost, info.vhost))
        rows.push_back({info.user, info.vhost, info.configure, info.write, info.read});
    });
  done(std::move(rows));
}

void NodeInspector::collect(const inspect::Scope& scope, inspect::Done<inspect::Vhost> done) {
  const auto catalog = standing_.catalog();
  if (!catalog) return done({});
  inspect::Vhost like{.default_queue_type = settings_.default_queue_type};
  const std::vector<NodeId> up = wire_.reachable_nodes();
  catalog->for_each_node([&](const catalog::NodeInfo& node) {
    (std::ranges::count(up, node.id) != 0 ? like.nodes_up : like.nodes_down).push_back(node.name);
  });
  std::vector<inspect::Vhost> rows;
  const auto add = [&](const catalog::VhostInfo& info) {
    inspect::Vhost& row = rows.emplace_back(like);
    row.name = info.name;
    row.description = info.description;
    row.tags = info.metadata.tags;
    row.tracing = info.tracing;
    row.protected_from_deletion = info.metadata.protected_from_deletion;
    if (!info.metadata.default_queue_type.empty())
      row.default_queue_type = info.metadata.default_queue_type;
  };
  if (scope.vhost.empty())
    catalog->for_each_vhost(add);
  else if (const catalog::VhostInfo* info = catalog->vhost(scope.vhost))
    add(*info);
  if (!scope.sampling) return done(std::move(rows));
  add_counts(std::move(rows), scope, std::move(done));
}

void NodeInspector::add_counts(std::vector<inspect::Vhost> vhosts, const inspect::Scope& scope,
                               inspect::Done<inspect::Vhost> done) {
  auto add_flows = [this, scope, vhosts = std::move(vhosts),
                    done = std::move(done)](const std::vector<QueueTally>& sums) mutable {
    add_sums(vhosts, sums, standing_.catalog().get());
    gather_.counts<FlowRow>(question_of(Asked::vhosts, scope),
                            [vhosts = std::move(vhosts),
                             done = std::move(done)](const std::vector<FlowRow>& rows) mutable {
                              for (const FlowRow& row : rows)
                                if (inspect::Vhost* vhost = find(vhosts, row.vhost)) {
                                  vhost->flow += row.flow;
                                  vhost->octets += row.octets;
                                }
                              done(std::move(vhosts));
                            });
  };
  gather_.counts<QueueTally>(question_of(Asked::queue_sums, scope), "tallies",
                             std::move(add_flows));
}

void NodeInspector::collect(const inspect::Scope&, inspect::Done<inspect::User> done) {
  std::vector<inspect::User> rows;
  if (auto catalog = standing_.catalog()) {
    catalog->for_each_user([&](const catalog::UserInfo& info) {
      rows.push_back({info.name, info.password_hash, info.hashing_algorithm, info.tags});
    });
    catalog->for_each_limit([&](const catalog::LimitInfo& info) {
      if (info.of != catalog::LimitOf::user) return;
      if (inspect::User* user = find(rows, info.owner))
        user->limits.push_back({info.limit, "long", std::to_string(info.value)});
    });
  }
  done(std::move(rows));
}

std::vector<inspect::Node> NodeInspector::all_nodes(
    const std::vector<inspect::Node>& running) const {
  std::vector<inspect::Node> rows;
  if (auto catalog = standing_.catalog())
    catalog->for_each_node([&](const catalog::NodeInfo& info) {
      auto it = std::ranges::find(running, info.id, &inspect::Node::id);
      inspect::Node row = it == running.end() ? inspect::Node() : *it;
      row.id = info.id;
      row.name = info.name;
      row.address = info.address;
      row.disk = info.disk;
      row.incarnation = info.incarnation;
      row.dead = info.dead;
      row.drained = {info.id == self_id() ? standing_.drained.load() : info.drained()};
      rows.push_back(std::move(row));
    });
  return rows;
}

void NodeInspector::collect(const inspect::Scope& scope, inspect::Done<inspect::Node> done) {
  auto tell = [this, done = std::move(done)](const std::vector<inspect::Node>& running) mutable {
    index_.tend(standing_.catalog(), worker_.now());  // the watch of alarms comes by regularly
    done(all_nodes(running));
  };
  if (!scope.sampling) return gather_.rows<inspect::Node>("node", std::move(tell));
  auto add_activity = [this, scope,
                       tell = std::move(tell)](std::vector<inspect::Node> running) mutable {
    gather_.counts<ActivityRow>(
        question_of(Asked::activity, scope), [running = std::move(running), tell = std::move(tell)](
                                                 const std::vector<ActivityRow>& rows) mutable {
          for (const ActivityRow& row : rows) {
            const auto node = std::ranges::find(running, row.node, &inspect::Node::name);
            if (node == running.end()) continue;
            node->more.churn += row.churn;
            node->more.amqp_logins += row.logins;
            node->more.body_sizes.resize(row.body_sizes.size());
            std::ranges::transform(row.body_sizes, node->more.body_sizes,
                                   node->more.body_sizes.begin(), std::plus());
          }
          tell(running);
        });
  };
  gather_.counts<inspect::Node>(question_of(Asked::node, scope), "node", std::move(add_activity));
}

void NodeInspector::collect(const inspect::Scope&, inspect::Done<inspect::Group> done) {
  auto shared = std::make_shared<inspect::Done<inspect::Group>>(std::move(done));
  gather_.rows<inspect::Group>("groups", [shared](std::vector<inspect::Group> views) {
    // One row a group: the view of the member in the newest term that knows most.
    std::map<GroupId, inspect::Group> best;
    for (inspect::Group& view : views) {
      auto [it, is_new] = best.try_emplace(view.id, view);
      auto rank = [](const inspect::Group& g) {
        const bool leads = std::ranges::any_of(g.members, &inspect::GroupMember::online);
        return std::tuple(leads, g.term, g.commit);
      };
      if (!is_new && rank(view) > rank(it->second)) it->second = std::move(view);
    }
    std::vector<inspect::Group> rows;
    for (auto& [id, group] : best)
      rows.push_back(std::move(group));
    (*shared)(std::move(rows));
  });
}

void NodeInspector::collect(const inspect::Scope&, inspect::Done<inspect::GroupDigest> done) {
  gather_.rows("digests", std::move(done));
}

inspect::Status NodeInspector::own_status() {
  inspect::Status status;
  status.node = settings_.node_name;
  status.version = settings_.product_version;
  status.rabbitmq_version = settings_.rabbitmq_version;
  status.data_dir = settings_.data_dir;
  status.log_file = settings_.log_file;
  for (const auto& [name, value] : settings_.node_tags)
    status.node_tags.push_back({name, "longstr", value});
  for (const auto& [name, value] : settings_.cluster_tags)
    status.cluster_tags.push_back({name, "longstr", value});
  status.not_serving_reason = not_serving_reason();
  status.serving = status.not_serving_reason.empty();
  auto catalog = standing_.catalog();
  if (catalog) {
    status.cluster_name = catalog->cluster_name();
    status.cluster_id = catalog->cluster_id();
    status.queues = catalog->queue_count();
    status.exchanges = catalog->exchange_count();
    catalog->for_each_node([&](const catalog::NodeInfo&) { ++status.nodes; });
  }
  status.intended_nodes =
      std::max<std::uint64_t>(settings_.nodes.size(), settings_.discovery.size_hint);
  status.default_queue_type = settings_.default_queue_type;
  status.self = own_.self({});
  status.listeners = status.self.more.listeners;
  status.alarms = alarm_texts();
  if (std::string alarm = own_.secret_alarm(); !alarm.empty())
    status.alarms.push_back(std::move(alarm));
  return status;
}

void NodeInspector::status(std::move_only_function<void(inspect::Status)> done) {
  if (!standing_.serving || !own_.front_end()) return done(own_status());
  auto add_clients = [this, done = std::move(done)](const std::vector<QueueTally>& sums) mutable {
    inspect::Status status = own_status();
    for (const QueueTally& sum : sums)
      add_tally(status, sum);
    collect({}, inspect::Done<inspect::Connection>(
                    [status = std::move(status), done = std::move(done)](
                        const std::vector<inspect::Connection>& connections) mutable {
                      status.connections = connections.size();
                      for (const inspect::Connection& connection : connections)
                        status.channels += connection.channels;
                      done(std::move(status));
                    }));
  };
  gather_.counts<QueueTally>(question_of(Asked::queue_sums, {}), "tallies", std::move(add_clients));
}

std::optional<inspect::Login> NodeInspector::login(const std::string& user,
                                                   const std::string& password, bool loopback) {
  std::optional<inspect::Login> login = check_login(user, password, loopback);
  own_.count_http_login(login.has_value());
  return login;
}

std::optional<inspect::Login> NodeInspector::check_login(const std::string& user,
                                                         const std::string& password,
                                                         bool loopback) const {
  if (local_login_.matches(password)) return inspect::Login{user, {"administrator"}};
  auto catalog = standing_.catalog();
  const auto* known = catalog ? catalog->user(user) : nullptr;
  if (!known || (!loopback && settings_.is_loopback_user(user))) return std::nullopt;
  if (!auth::verify_password(password, known->password_hash, known->hashing_algorithm))
    return std::nullopt;
  return inspect::Login{known->name, known->tags};
}

}  // namespace warren
