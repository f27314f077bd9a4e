#include "broker/inspect/node/node_inspector.h"

#include <algorithm>
#include <set>
#include <utility>

#include "broker/auth/password.h"
#include "broker/catalog/effective_policy.h"
#include "broker/catalog/placement.h"
#include "broker/catalog/queue_settings.h"
#include "broker/inspect/row_codec.h"
#include "broker/peers/ask_all.h"
#include "broker/peers/questions.h"
#include "broker/protocols/http/arguments.h"

namespace warren {

namespace {

std::string name_of(const catalog::PolicyInfo* policy) {
  return policy == nullptr ? std::string() : policy->name;
}

bool in_vhost(const std::string& wanted, const std::string& vhost) {
  return wanted.empty() || wanted == vhost;
}

}  // namespace

NodeInspector::NodeInspector(const config::Settings& settings, const cluster::Standing& standing,
                             peers::Wire& wire, runtime::Scheduler& worker)
    : settings_(settings),
      standing_(standing),
      wire_(wire),
      worker_(worker),
      own_(settings, standing) {}

// Of every node that answers within a second, this one among them.
void NodeInspector::gather_rows(const std::string& kind,
                                std::function<void(std::vector<std::string>)> done) {
  proto::InspectRequest request;
  request.set_kind(kind);
  request.set_version(rows_version);
  peers::ask_all<peers::Inspect>(
      wire_, request, Milliseconds(1000), [this, done = std::move(done)](auto replies) {
        std::vector<std::string> rows;
        for (proto::InspectReply& reply : replies)
          rows.push_back(std::move(*reply.mutable_rows()));
        worker_.post([done, rows = std::move(rows)]() mutable { done(std::move(rows)); });
      });
}

void NodeInspector::collect_leaving(std::function<void(std::map<NodeId, cluster::Leaving>)> done) {
  std::map<NodeId, cluster::Leaving> nodes;
  for (NodeId node : wire_.reachable_nodes())
    if (node != self_id()) nodes.emplace(node, cluster::Leaving::no);
  gather_rows(std::string(leaving_question), [nodes = std::move(nodes), done = std::move(done)](
                                                 const std::vector<std::string>& answers) mutable {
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
  gather_rows(std::string(close_question) + name + "\n" + reason,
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
  gather_rows(std::string(publishers_question) + std::to_string(info->id.value),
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

template <typename Row>
void NodeInspector::gather(const std::string& kind, std::function<void(std::vector<Row>)> done) {
  if (!standing_.catalog()) return done({});
  gather_rows(kind, [done = std::move(done)](std::vector<std::string> answers) {
    std::vector<Row> rows;
    for (const std::string& answer : answers) {
      auto more = inspect::decode_rows<Row>(answer);
      std::move(more.begin(), more.end(), std::back_inserter(rows));
    }
    done(std::move(rows));
  });
}

void NodeInspector::ask_usage() {
  const auto catalog = standing_.catalog();
  if (!catalog || !catalog->has_limits()) return;
  gather<UsageRow>("usage", [this, own = self_id()](const std::vector<UsageRow>& rows) {
    std::vector<metrics::UsageCount> others;
    for (const UsageRow& row : rows)
      if (row.node != own)
        others.push_back({static_cast<metrics::Used>(row.what), row.owner, row.count});
    if (const auto front_end = own_.front_end()) front_end->usage().set_elsewhere(others);
  });
}

// --- Listings of the cluster

void NodeInspector::collect(const std::string& vhost, inspect::Done<inspect::Queue> done) {
  auto shared = std::make_shared<inspect::Done<inspect::Queue>>(std::move(done));
  gather<QueueTally>("tallies", [this, vhost, shared](std::vector<QueueTally> tallies) {
    std::map<QueueId, QueueTally> by_queue;
    for (QueueTally& tally : tallies)
      by_queue[tally.queue] = std::move(tally);
    std::vector<inspect::Queue> rows;
    auto catalog = standing_.catalog();
    std::set<NodeId> up;
    for (NodeId node : wire_.reachable_nodes())
      up.insert(node);
    if (catalog)
      catalog->for_each_queue([&](const catalog::QueueInfo& info) {
        if (!in_vhost(vhost, info.vhost)) return;
        inspect::Queue row;
        row.vhost = info.vhost;
        row.name = info.name;
        row.durable = info.durable;
        row.exclusive = info.exclusive;
        row.auto_delete = info.auto_delete;
        row.arguments = http::rows_of(info.arguments);
        row.id = info.id;
        row.group = info.group;
        row.notice = catalog::size_notice(info, catalog->group(info.group));
        const catalog::MatchingPolicies policies = catalog->policies()->matching(info);
        row.policy = name_of(policies.user);
        row.operator_policy = name_of(policies.of_operator);
        row.policy_definition = http::rows_of(catalog::effective_definition(policies));
        auto add_member = [&](NodeId id) {
          const auto* node = catalog->node(id);
          if (!node) return;
          row.members.push_back(node->name);
          if (up.contains(id)) row.online.push_back(node->name);
        };
        if (is_local(info.group))
          add_member(node_of_local(info.group));
        else if (const auto* group = catalog->group(info.group))
          for (const auto& member : group->desired)
            add_member(member.node);
        auto tally = by_queue.find(info.id);
        row.state = tally != by_queue.end()                       ? "running"
                    : row.online.size() * 2 <= row.members.size() ? "minority"
                                                                  : "down";
        if (tally != by_queue.end()) {
          row.node = tally->second.node;
          row.counted = true;
          row.messages_ready = tally->second.ready;
          row.messages_unacknowledged = tally->second.unacknowledged;
          row.consumers = tally->second.consumers;
          row.message_bytes = tally->second.bytes;
          row.messages_delayed = tally->second.delayed;
          row.messages_dlx = tally->second.dead;
        }
        rows.push_back(std::move(row));
      });
    (*shared)(std::move(rows));
  });
}

void NodeInspector::collect(const std::string& vhost, inspect::Done<inspect::Exchange> done) {
  std::vector<inspect::Exchange> rows;
  if (auto catalog = standing_.catalog())
    catalog->for_each_exchange([&](const catalog::ExchangeInfo& info) {
      if (in_vhost(vhost, info.vhost))
        rows.push_back({info.vhost, info.name, info.type, info.durable, info.auto_delete,
                        info.internal, http::rows_of(info.arguments),
                        name_of(catalog->policies()->matching(info).user)});
    });
  done(std::move(rows));
}

void NodeInspector::collect(const std::string& vhost, inspect::Done<inspect::Binding> done) {
  std::vector<inspect::Binding> rows;
  if (auto catalog = standing_.catalog()) {
    // Every queue is bound to the default exchange by its name.
    catalog->for_each_queue([&](const catalog::QueueInfo& info) {
      if (in_vhost(vhost, info.vhost))
        rows.push_back({info.vhost, "", info.name, false, info.name, {}});
    });
    catalog->for_each_binding([&](const catalog::BindingInfo& info) {
      if (in_vhost(vhost, info.vhost))
        rows.push_back({info.vhost, info.source, info.destination,
                        info.kind == catalog::DestinationKind::exchange, info.routing_key,
                        http::rows_of(info.arguments)});
    });
  }
  done(std::move(rows));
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

template <typename Row>
auto only_in(std::string vhost, inspect::Done<Row> done) {
  auto shared = std::make_shared<inspect::Done<Row>>(std::move(done));
  return [vhost = std::move(vhost), shared](std::vector<Row> rows) {
    std::erase_if(rows, [&](const Row& row) { return !in_vhost(vhost, row.vhost); });
    (*shared)(std::move(rows));
  };
}

}  // namespace

void NodeInspector::collect(const std::string& vhost, inspect::Done<inspect::Connection> done) {
  gather<inspect::Connection>("connections", only_in(vhost, std::move(done)));
}
void NodeInspector::collect(const std::string& vhost, inspect::Done<inspect::Channel> done) {
  gather<inspect::Channel>("channels", only_in(vhost, std::move(done)));
}

// Which one of several is active only the leader of their queue knows: it is asked if need be.
void NodeInspector::collect(const std::string& vhost, inspect::Done<inspect::Consumer> done) {
  auto tell = [this, done = std::move(done)](std::vector<inspect::Consumer> rows) mutable {
    const auto catalog = standing_.catalog();
    if (!catalog || !await_leaders(*catalog, rows)) return done(std::move(rows));
    auto shared = std::make_shared<inspect::Done<inspect::Consumer>>(std::move(done));
    gather<ActiveConsumer>("active_consumers", [shared, rows = std::move(rows)](
                                                   std::vector<ActiveConsumer> active) mutable {
      mark_active(rows, {active.begin(), active.end()});
      (*shared)(std::move(rows));
    });
  };
  gather<inspect::Consumer>("consumers", only_in<inspect::Consumer>(vhost, std::move(tell)));
}

void NodeInspector::collect(const std::string& vhost, inspect::Done<inspect::Permission> done) {
  std::vector<inspect::Permission> rows;
  if (auto catalog = standing_.catalog())
    catalog->for_each_permission([&](const catalog::PermissionInfo& info) {
      if (in_vhost(vhost, info.vhost))
        rows.push_back({info.user, info.vhost, info.configure, info.write, info.read});
    });
  done(std::move(rows));
}

void NodeInspector::collect(const std::string&, inspect::Done<inspect::Vhost> done) {
  std::vector<inspect::Vhost> rows;
  if (auto catalog = standing_.catalog())
    catalog->for_each_vhost([&](const catalog::VhostInfo& info) {
      rows.push_back({info.name, info.description, {}, info.tracing});
    });
  done(std::move(rows));
}

void NodeInspector::collect(const std::string&, inspect::Done<inspect::User> done) {
  std::vector<inspect::User> rows;
  if (auto catalog = standing_.catalog())
    catalog->for_each_user([&](const catalog::UserInfo& info) {
      rows.push_back({info.name, info.password_hash, info.hashing_algorithm, info.tags});
    });
  done(std::move(rows));
}

void NodeInspector::collect(const std::string&, inspect::Done<inspect::Node> done) {
  auto shared = std::make_shared<inspect::Done<inspect::Node>>(std::move(done));
  gather<inspect::Node>("node", [this, shared](std::vector<inspect::Node> running) {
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
    (*shared)(std::move(rows));
  });
}

void NodeInspector::collect(const std::string&, inspect::Done<inspect::Group> done) {
  auto shared = std::make_shared<inspect::Done<inspect::Group>>(std::move(done));
  gather<inspect::Group>("groups", [shared](std::vector<inspect::Group> views) {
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

void NodeInspector::collect(const std::string&, inspect::Done<inspect::GroupDigest> done) {
  auto shared = std::make_shared<inspect::Done<inspect::GroupDigest>>(std::move(done));
  gather<inspect::GroupDigest>("digests", [shared](auto rows) { (*shared)(std::move(rows)); });
}

void NodeInspector::status(std::move_only_function<void(inspect::Status)> done) {
  inspect::Status status;
  status.node = settings_.node_name;
  status.version = settings_.product_version;
  status.rabbitmq_version = settings_.rabbitmq_version;
  status.data_dir = settings_.data_dir;
  status.log_file = settings_.log_file;
  status.not_serving_reason = not_serving_reason();
  status.serving = status.not_serving_reason.empty();
  auto catalog = standing_.catalog();
  if (catalog) {
    status.cluster_name = catalog->cluster_name();
    status.cluster_id = catalog->cluster_id();
    status.queues = catalog->queue_count();
    status.exchanges = catalog->exchange_count();
  }
  for (const auto& [name, endpoint] : settings_.amqp_listeners)
    status.listeners.push_back({status.node, "amqp", endpoint.host, endpoint.port});
  for (const auto& [name, path] : settings_.unix_listeners)
    status.listeners.push_back({status.node, "amqp", path, 0});
  status.listeners.push_back({status.node, "clustering", settings_.cluster_listener.host,
                              settings_.cluster_listener.port});
  if (!settings_.management_off)
    status.listeners.push_back(
        {status.node, "http", settings_.management.host, settings_.management.port});
  status.self = own_.self();
  status.alarms = alarm_texts();
  if (std::string alarm = own_.secret_alarm(); !alarm.empty())
    status.alarms.push_back(std::move(alarm));
  auto shared = std::make_shared<std::move_only_function<void(inspect::Status)>>(std::move(done));
  if (!standing_.serving || !own_.front_end()) return (*shared)(std::move(status));
  gather<QueueTally>("tallies", [this, shared, status](std::vector<QueueTally> tallies) mutable {
    for (const QueueTally& tally : tallies) {
      status.messages_ready += tally.ready;
      status.messages_unacknowledged += tally.unacknowledged;
      status.messages_delayed += tally.delayed;
      status.messages_dlx += tally.dead;
      status.consumers += tally.consumers;
    }
    gather<inspect::Connection>(
        "connections", [shared, status](std::vector<inspect::Connection> connections) mutable {
          status.connections = connections.size();
          for (const auto& connection : connections)
            status.channels += connection.channels;
          (*shared)(std::move(status));
        });
  });
}

std::optional<inspect::Login> NodeInspector::login(const std::string& user,
                                                   const std::string& password, bool loopback) {
  if (local_login_.matches(password)) return inspect::Login{user, {"administrator"}};
  auto catalog = standing_.catalog();
  const auto* known = catalog ? catalog->user(user) : nullptr;
  if (!known || (!loopback && settings_.is_loopback_user(user))) return std::nullopt;
  if (!auth::verify_password(password, known->password_hash, known->hashing_algorithm))
    return std::nullopt;
  return inspect::Login{known->name, known->tags};
}

}  // namespace warren
