#include "broker/inspect/node/node_inspector.h"

#include <algorithm>
#include <set>
#include <string_view>
#include <utility>

#include "broker/catalog/level_6.h"
#include "broker/catalog/policy/queue_settings.h"
#include "broker/catalog/vhost_key.h"
#include "broker/inspect/argument_rows.h"
#include "broker/inspect/node/ages/age_queries.h"
#include "broker/inspect/node/folded_topics.h"
#include "broker/inspect/node/history/history_rows.h"
#include "broker/inspect/node/ledger/ledger_readings.h"
#include "broker/inspect/node/queue_rows.h"

namespace warren {

namespace {

std::string name_of(const catalog::PolicyInfo* policy) {
  return policy == nullptr ? std::string() : policy->name;
}

bool in_vhost(const std::string& wanted, const std::string& vhost) {
  return wanted.empty() || wanted == vhost;
}

// Above this number of queues, a node is asked for all of its queues.
constexpr std::size_t most_named_queues = 2000;

constexpr std::size_t batch_argument_bytes = 1u << 20;

std::vector<QueueIndex::Queue> first_batch(const std::vector<QueueIndex::Queue>& queues,
                                           std::span<const std::size_t> positions) {
  std::vector<QueueIndex::Queue> batch;
  std::size_t bytes = 0;
  for (const std::size_t position : positions) {
    if (batch.size() == most_named_queues || bytes >= batch_argument_bytes) break;
    batch.push_back(queues[position]);
    bytes += batch.back()->arguments_octets.size();
  }
  return batch;
}

// Replaces topics with their streams, and shortens the batch accordingly.
std::vector<QueueIndex::Queue> unfolded_batch(const catalog::Snapshot& catalog,
                                              const std::vector<QueueIndex::Queue>& queues) {
  std::vector<QueueIndex::Queue> batch;
  for (const QueueIndex::Queue queue : queues) {
    const inspect::CatalogQueues streams = inspect::unfolded(catalog, *queue);
    if (!batch.empty() && batch.size() + streams.size() > most_named_queues) break;
    batch.insert(batch.end(), streams.begin(), streams.end());
  }
  return batch;
}

inspect::Done<inspect::Queue> folding_topics(inspect::LogListings& logs,
                                             QueueIndex::Catalog catalog,
                                             inspect::Done<inspect::Queue> done) {
  return [&logs, catalog = std::move(catalog),
          done = std::move(done)](std::vector<inspect::Queue> rows) mutable {
    rows = inspect::folded_rows(*catalog, std::move(rows));
    if (std::ranges::none_of(rows, inspect::may_count_a_client_twice)) return done(std::move(rows));
    logs.all_readers([catalog, rows = std::move(rows), done = std::move(done)](
                         const std::vector<inspect::LogReader>& readers) mutable {
      inspect::count_clients_once(*catalog, readers, rows);
      done(std::move(rows));
    });
  };
}

// Returns null if there is no such row. REQUIRES: the rows are sorted by name.
template <typename Row>
Row* find(std::vector<Row>& rows, const std::string& name) {
  const auto at = std::ranges::lower_bound(rows, name, {}, &Row::name);
  return at != rows.end() && at->name == name ? &*at : nullptr;
}

void add_totals(auto& row, const QueueStats& stats) {
  row.messages_ready += stats.ready;
  row.messages_unacknowledged += stats.unacknowledged;
  row.messages_delayed += stats.delayed;
  row.messages_dlx += stats.dead;
  row.consumers += stats.consumers;
}

void add_sums(std::vector<inspect::Vhost>& vhosts, const std::vector<QueueStats>& sums,
              const catalog::Snapshot* catalog) {
  for (const QueueStats& sum : sums) {
    const catalog::QueueInfo* queue = catalog == nullptr ? nullptr : catalog->queue(sum.queue);
    if (inspect::Vhost* vhost = find(vhosts, queue == nullptr ? sum.more.vhost : queue->vhost)) {
      add_totals(*vhost, sum);
      vhost->messages_retained += sum.retained;
      vhost->lengths += sum.more.lengths;
    }
  }
}

// Below level 6, the sums do not say which groups they cover.
void report_uncounted(const inspect::Scope& scope, const std::vector<QueueStats>& sums,
                      const catalog::Snapshot& catalog) {
  if (!scope.on_uncounted || !catalog.allows(catalog::level_6)) return;
  std::set<GroupId> led;
  for (const QueueStats& sum : sums)
    led.insert(sum.led_groups.begin(), sum.led_groups.end());
  std::set<std::string_view> reported;
  catalog.visit_queues(
      [&](const catalog::QueueInfo& queue) {
        if (!led.contains(queue.group) && !queue.hidden() && reported.insert(queue.vhost).second)
          scope.on_uncounted(queue.vhost);
      },
      scope.vhost);
}

void add_ended_messages(std::vector<inspect::Vhost>& vhosts, const std::vector<FlowRow>& rows,
                        const catalog::Snapshot& catalog) {
  if (auto ended = inspect::ended_by_vhost(catalog, rows))
    for (inspect::Vhost& vhost : vhosts)
      vhost.messages_ended_with_queues = (*ended)[catalog::vhost_key(catalog, vhost.name)];
}

// A reactor may still report a vhost that this node's catalog no longer has.
void add_vhost_flows(std::vector<inspect::Vhost>& vhosts, const std::vector<FlowRow>& rows,
                     bool with_deleted) {
  inspect::Vhost deleted;
  for (const FlowRow& row : rows) {
    inspect::Vhost* known = find(vhosts, row.vhost);
    inspect::Vhost& vhost = known != nullptr ? *known : deleted;
    vhost.flow += row.flow;
    vhost.octets += row.bytes;
  }
  if (with_deleted) vhosts.push_back(std::move(deleted));
}

}  // namespace

NodeInspector::NodeInspector(const config::Settings& settings,
                             const cluster::NodeStatus& node_status,
                             const inspect::HealthView& health, peers::Wire& wire, Threads threads)
    : settings_(settings),
      status_(node_status),
      health_(health),
      wire_(wire),
      worker_(threads.worker),
      writer_(threads.writer),
      local_(settings, node_status, health) {}

void NodeInspector::collect_leaving(std::function<void(std::map<NodeId, cluster::Leaving>)> done) {
  std::map<NodeId, cluster::Leaving> nodes;
  for (NodeId node : wire_.reachable_nodes())
    if (node != self_id()) nodes.emplace(node, cluster::Leaving::no);
  gather_.counts<LeavingRow>(query_of(QueryKind::leaving, {}),
                             [nodes = std::move(nodes),
                              done = std::move(done)](const std::vector<LeavingRow>& rows) mutable {
                               for (const LeavingRow& row : rows)
                                 if (const auto node = nodes.find(row.node);
                                     row.kind == LeavingRow::own_kind && node != nodes.end())
                                   node->second = static_cast<cluster::Leaving>(row.how);
                               done(std::move(nodes));
                             });
}

void NodeInspector::publishers(const std::string& vhost, const std::string& queue,
                               std::move_only_function<void(inspect::Publishers)> done) {
  const auto catalog = status_.catalog();
  const catalog::QueueInfo* info = catalog ? catalog->queue(vhost, queue) : nullptr;
  if (info == nullptr) return done({});
  gather_.counts<inspect::Publisher>(
      {.asked = std::to_underlying(QueryKind::publishers), .queues = {info->id}},
      [done = std::move(done)](std::vector<inspect::Publisher> rows) mutable {
        const auto is_leaders_mark = [](const auto& row) { return row.publisher.empty(); };
        const bool leader_answered = std::erase_if(rows, is_leaders_mark) > 0;
        done({.queue_exists = true, .leader_answered = leader_answered, .rows = std::move(rows)});
      });
}

void NodeInspector::reset(metrics::Resettable what, const std::string& node,
                          inspect::Done<std::string> done) {
  Query query = query_of(QueryKind::reset, {});
  query.resettable = std::to_underlying(what);
  query.node = node;
  gather_.counts(query, std::move(done));
}

void NodeInspector::collect(const inspect::Scope& scope,
                            inspect::Done<inspect::FederationLink> done) {
  gather_.counts<inspect::FederationLink>(
      {.asked = std::to_underlying(QueryKind::links), .vhost = scope.vhost},
      [this, vhost = scope.vhost, done = std::move(done)](auto reported) mutable {
        links_.all_links(vhost, std::move(reported), std::move(done));
      });
}

void NodeInspector::restart_link(const std::string& vhost, const std::string& id,
                                 inspect::Done<std::string> done) {
  gather_.counts({.asked = std::to_underlying(QueryKind::restart_link), .vhost = vhost, .name = id},
                 std::move(done));
}

void NodeInspector::ask_usage() {
  const auto catalog = status_.catalog();
  if (!catalog || !catalog->has_limits()) {
    if (const auto front_end = health_.front_end())
      front_end->clients.publish_rates().share({}, worker_.now());
    return;
  }
  gather_.counts<UsageRow>(
      query_of(QueryKind::usage, {}), [this, own = self_id()](const std::vector<UsageRow>& rows) {
        std::vector<metrics::UsageCount> others;
        for (const UsageRow& row : rows)
          if (row.node != own)
            others.push_back({static_cast<metrics::Used>(row.what), row.owner, row.count});
        const auto front_end = health_.front_end();
        if (!front_end) return;
        front_end->clients.usage().set_elsewhere(others);
        front_end->clients.publish_rates().share(others, worker_.now());
      });
}

// --- Listings of the cluster

void NodeInspector::choose(const inspect::Scope& scope, const inspect::QueueChoice& choice,
                           std::move_only_function<void(QueueIndex::Catalog, Chosen)> done) {
  auto list = [this, vhost = scope.vhost, choice,
               done = std::move(done)](const std::vector<SizeRow>& sizes) mutable {
    const auto catalog = status_.catalog();
    done(catalog, catalog ? index_.choose(catalog, vhost, choice, sizes, worker_.now()) : Chosen());
  };
  if (choice.measure == inspect::Measure::none)
    return worker_.post([list = std::move(list)]() mutable { list({}); });
  Query query = query_of(QueryKind::queue_sizes, scope);
  query.measure = std::to_underlying(choice.measure);
  gather_.counts<SizeRow>(query, std::move(list));
}

void NodeInspector::fetch_rows(const QueueIndex::Catalog& catalog, const inspect::Scope& scope,
                               std::vector<QueueIndex::Queue> queues,
                               inspect::Done<inspect::Queue> done) {
  if (queues.empty()) return done({});
  done = inspect::adding_history(recorder_, status_, scope, std::move(done));
  if (scope.with_ages) done = inspect::adding_ages(gather_, logs_.adding_lag(std::move(done)));
  Query query = query_of(QueryKind::queues, scope);
  if (queues.size() <= most_named_queues)
    for (const catalog::QueueInfo* queue : queues)
      query.queues.push_back(queue->id);
  gather_.counts<QueueStats>(
      query, [this, catalog, queues = std::move(queues),
              done = std::move(done)](std::vector<QueueStats> tallies) mutable {
        done(queue_rows(*catalog, queues, std::move(tallies), wire_.responsive_nodes()));
      });
}

void NodeInspector::page(const inspect::Scope& scope, inspect::QueueChoice choice,
                         std::move_only_function<void(inspect::Page<inspect::Queue>)> done) {
  choose(scope, choice,
         [this, scope, done = std::move(done)](const QueueIndex::Catalog& catalog,
                                               Chosen chosen) mutable {
           auto tell = [seen = chosen.seen, matching = chosen.matching,
                        done = std::move(done)](std::vector<inspect::Queue> rows) mutable {
             done({seen, matching, std::move(rows)});
           };
           fetch_rows(catalog, scope, std::move(chosen.rows), std::move(tell));
         });
}

void NodeInspector::select(const inspect::Scope& scope, inspect::QueueChoice choice,
                           std::move_only_function<void(inspect::QueueSelection)> done) {
  choose(scope, choice,
         [this, scope, folds = choice.folds_topics, done = std::move(done)](
             const QueueIndex::Catalog& catalog, Chosen chosen) mutable {
           const auto queues =
               std::make_shared<const std::vector<QueueIndex::Queue>>(std::move(chosen.rows));
           const auto fetch = [this, scope, catalog, queues, folds](
                                  std::span<const std::size_t> positions,
                                  inspect::Done<inspect::Queue> fetched) {
             auto batch = first_batch(*queues, positions);
             if (!folds) return fetch_rows(catalog, scope, std::move(batch), std::move(fetched));
             fetch_rows(catalog, scope, unfolded_batch(*catalog, batch),
                        folding_topics(logs_, catalog, std::move(fetched)));
           };
           done({chosen.seen, chosen.matching, queues->size(), fetch});
         });
}

void NodeInspector::collect(const inspect::Scope&, inspect::Done<inspect::QueueMemory> done) {
  gather_.counts(query_of(QueryKind::queue_memory, {}), std::move(done));
}

void NodeInspector::collect(const inspect::Scope& scope, inspect::Done<inspect::Exchange> done) {
  done = inspect::adding_history(recorder_, status_, scope, std::move(done));
  auto list = [this, vhost = scope.vhost, name = scope.name,
               done = std::move(done)](const std::vector<FlowRow>& counted) mutable {
    std::map<catalog::PairKey, metrics::Reading<metrics::Flow>> flows;
    for (const FlowRow& row : counted)
      flows[{row.vhost, row.exchange}] += row.flow;
    std::vector<inspect::Exchange> rows;
    const auto catalog = status_.catalog();
    if (!catalog) return done({});
    const auto add = [&](const catalog::ExchangeInfo& info) {
      if (in_vhost(vhost, info.vhost))
        rows.push_back({info.vhost, info.name, info.type, info.durable, info.auto_delete,
                        info.internal, inspect::rows_of(info.arguments, info.arguments_octets),
                        name_of(catalog->policies()->matching(info).user),
                        std::move(flows[{info.vhost, info.name}])});
    };
    if (!name)
      catalog->for_each_exchange(add, vhost);
    else if (const catalog::ExchangeInfo* info = catalog->exchange(vhost, *name))
      add(*info);
    done(std::move(rows));
  };
  if (!scope.sampling) return worker_.post([list = std::move(list)]() mutable { list({}); });
  gather_.counts<FlowRow>(query_of(QueryKind::exchanges, scope), std::move(list));
}

void NodeInspector::collect(const inspect::Scope& scope, inspect::Done<inspect::Binding> done) {
  worker_.post([this, catalog = status_.catalog(), scope, done = std::move(done)]() mutable {
    if (!catalog) return done({});
    std::vector<inspect::Binding> rows;
    const inspect::BindingChoice& wanted = scope.bindings;
    // Every queue is bound to the default exchange by its name.
    if (wanted.source.value_or("").empty() && !wanted.to_exchange) {
      inspect::QueueChoice choice;
      choice.name = wanted.destination;
      const auto queues = index_.choose(catalog, scope.vhost, choice, {}, worker_.now());
      for (const catalog::QueueInfo* queue : queues.rows)
        rows.push_back({queue->vhost, "", queue->name, false, queue->name});
    }
    const auto add = [&](const catalog::BindingInfo& info) {
      if (in_vhost(scope.vhost, info.vhost))
        rows.push_back({info.vhost, info.source, info.destination,
                        info.kind == catalog::DestinationKind::exchange, info.routing_key,
                        inspect::rows_of(info.arguments.parsed()),
                        std::string(info.arguments.encoded())});
    };
    if (scope.vhost.empty() || (!wanted.source && !wanted.destination))
      catalog->for_each_binding(add, scope.vhost);
    else
      for (const auto* info : bindings_.find(catalog, scope.vhost, wanted, worker_.now()))
        add(*info);
    done(std::move(rows));
  });
}

void NodeInspector::collect(const inspect::Scope& scope, inspect::Done<inspect::Permission> done) {
  const auto catalog = status_.catalog();
  if (!catalog) return done({});
  std::vector<inspect::Permission> rows;
  const auto add = [&](const catalog::PermissionInfo& info) {
    if (in_vhost(scope.vhost, info.vhost) && (!scope.name || info.user == *scope.name))
      rows.push_back({info.user, info.vhost, info.configure, info.write, info.read});
  };
  if (!scope.name || scope.vhost.empty())
    catalog->for_each_permission(add, scope.vhost, scope.name.value_or(""));
  else if (const catalog::PermissionInfo* info = catalog->permission(*scope.name, scope.vhost))
    add(*info);
  done(std::move(rows));
}

void NodeInspector::collect(const inspect::Scope& scope, inspect::Done<inspect::Vhost> done) {
  const auto catalog = status_.catalog();
  if (!catalog) return done({});
  inspect::Vhost like{.default_queue_type = settings_.default_queue_type};
  const std::vector<NodeId> up = wire_.responsive_nodes();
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
  done = inspect::adding_history(recorder_, status_, scope, std::move(done));
  add_counts(std::move(rows), scope, std::move(done));
}

void NodeInspector::add_counts(std::vector<inspect::Vhost> vhosts, const inspect::Scope& scope,
                               inspect::Done<inspect::Vhost> done) {
  auto add_flows = [this, scope, vhosts = std::move(vhosts),
                    done = std::move(done)](const std::vector<QueueStats>& sums) mutable {
    const auto known = status_.catalog();
    add_sums(vhosts, sums, known.get());
    if (known) report_uncounted(scope, sums, *known);
    gather_.counts<FlowRow>(
        query_of(QueryKind::vhosts, scope),
        [this, vhosts = std::move(vhosts), with_deleted = scope.with_deleted_vhosts,
         done = std::move(done)](const std::vector<FlowRow>& rows) mutable {
          if (const auto catalog = status_.catalog()) add_ended_messages(vhosts, rows, *catalog);
          add_vhost_flows(vhosts, rows, with_deleted);
          done(std::move(vhosts));
        });
  };
  gather_.counts<QueueStats>(query_of(QueryKind::queue_sums, scope), std::move(add_flows));
}

void NodeInspector::collect(const inspect::Scope& scope, inspect::Done<inspect::User> done) {
  const auto catalog = status_.catalog();
  if (!catalog) return done({});
  std::vector<inspect::User> rows;
  const auto add = [&](const catalog::UserInfo& user) {
    rows.push_back({user.name, user.password_hash, user.hashing_algorithm, user.tags});
    catalog->for_each_limit_of(
        catalog::LimitOf::user, user.name, [&](const catalog::LimitInfo& info) {
          rows.back().limits.push_back({info.limit, "long", std::to_string(info.value)});
        });
  };
  if (!scope.name)
    catalog->for_each_user(add);
  else if (const catalog::UserInfo* user = catalog->user(*scope.name))
    add(*user);
  done(std::move(rows));
}

std::vector<inspect::Node> NodeInspector::all_nodes(
    const std::vector<inspect::Node>& running) const {
  std::vector<inspect::Node> rows;
  if (auto catalog = status_.catalog())
    catalog->for_each_node([&](const catalog::NodeInfo& info) {
      auto it = std::ranges::find(running, info.id, &inspect::Node::id);
      inspect::Node row = it == running.end() ? inspect::Node() : *it;
      row.id = info.id;
      row.name = info.name;
      row.address = info.address;
      row.disk = info.disk;
      row.incarnation = info.incarnation;
      row.dead = info.dead;
      row.drained = {info.id == self_id() ? status_.drained.load() : info.drained()};
      rows.push_back(std::move(row));
    });
  return rows;
}

void NodeInspector::collect(const inspect::Scope& scope, inspect::Done<inspect::Node> done) {
  done = inspect::adding_history(recorder_, status_, scope, std::move(done));
  auto tell = [this, done = std::move(done)](const std::vector<inspect::Node>& running) mutable {
    index_.tend(status_.catalog(), worker_.now());  // the alarm watch calls this regularly
    bindings_.tend(worker_.now());
    done(all_nodes(running));
  };
  if (!scope.sampling)
    return gather_.counts<inspect::Node>(query_of(QueryKind::node_summary, {}), std::move(tell));
  auto add_activity = [this, scope,
                       tell = std::move(tell)](std::vector<inspect::Node> running) mutable {
    gather_.counts<ActivityRow>(
        query_of(QueryKind::activity, scope),
        [running = std::move(running),
         tell = std::move(tell)](const std::vector<ActivityRow>& rows) mutable {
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
  gather_.counts<inspect::Node>(query_of(QueryKind::node, scope), std::move(add_activity));
}

void NodeInspector::collect(const inspect::Scope&, inspect::Done<inspect::Partition> done) {
  gather_.counts(query_of(QueryKind::partitions, {}), std::move(done));
}

void NodeInspector::check_security(inspect::Done<inspect::SecurityReport> done) {
  gather_.counts(query_of(QueryKind::security, {}), std::move(done));
}

void NodeInspector::collect(const inspect::Scope&, inspect::Done<inspect::Group> done) {
  auto shared = std::make_shared<inspect::Done<inspect::Group>>(std::move(done));
  gather_.counts<inspect::Group>(
      query_of(QueryKind::groups, {}), [shared](std::vector<inspect::Group> views) {
        // Keep one row for each group: the most complete view from the newest term.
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
  gather_.counts(query_of(QueryKind::digests, {}), std::move(done));
}

// Every replica reports an election. The earliest report is closest to the event.
void NodeInspector::collect(const inspect::Scope&, inspect::Done<inspect::Election> done) {
  auto merge = [done = std::move(done)](std::vector<inspect::Election> rows) mutable {
    std::ranges::sort(
        rows, {}, [](const inspect::Election& row) { return std::pair(row.wall_ms, row.group); });
    std::set<std::pair<GroupId, std::uint64_t>> seen;
    std::erase_if(rows, [&](const auto& row) { return !seen.emplace(row.group, row.term).second; });
    std::ranges::reverse(rows);
    done(std::move(rows));
  };
  gather_.counts<inspect::Election>(query_of(QueryKind::elections, {}), std::move(merge));
}

void NodeInspector::collect(const inspect::Scope&, inspect::Done<inspect::NodeAlarm> done) {
  gather_.counts(query_of(QueryKind::alarms, {}), std::move(done));
}

void NodeInspector::collect(const inspect::Scope&, inspect::Done<inspect::Liveness> done) {
  const auto catalog = status_.catalog();
  if (!catalog) return done({});
  gather_.probe([catalog, done = std::move(done)](ScatterGather::Probed answered) mutable {
    std::vector<inspect::Liveness> rows;
    catalog->for_each_node([&](const catalog::NodeInfo& node) {
      const bool running = answered.contains(node.id);
      rows.push_back({node.name, running, answered[node.id]});
    });
    done(std::move(rows));
  });
}

void NodeInspector::survey(std::move_only_function<void(inspect::Survey)> done) {
  worker_.post([this, done = std::move(done)]() mutable { surveys_.collect(std::move(done)); });
}

void NodeInspector::set_drained(const std::string& node, bool drained, Done<void> done) {
  Query query = query_of(drained ? QueryKind::drain : QueryKind::revive, {});
  query.node = node;
  auto report = [node, done = std::move(done)](const std::vector<std::string>& errors) {
    if (errors.empty())
      return done(
          fail(ReplyCode::internal_error,
               node + " did not answer, or runs an earlier version: use warrenctl on that node"));
    if (errors.front().empty()) return done({});
    done(fail(ReplyCode::internal_error, node + ": " + errors.front()));
  };
  gather_.counts<std::string>(query, std::move(report));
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
  auto catalog = status_.catalog();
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
  status.self = local_.detailed_row({});
  status.listeners = status.self.more.listeners;
  status.alarms = health_.alarms();
  return status;
}

void NodeInspector::status(std::move_only_function<void(inspect::Status)> done) {
  if (!status_.serving || !health_.front_end()) return done(own_status());
  auto add_clients = [this, done = std::move(done)](const std::vector<QueueStats>& sums) mutable {
    inspect::Status status = own_status();
    for (const QueueStats& sum : sums)
      add_totals(status, sum);
    collect({}, inspect::Done<inspect::Connection>(
                    [status = std::move(status), done = std::move(done)](
                        const std::vector<inspect::Connection>& connections) mutable {
                      status.connections = connections.size();
                      for (const inspect::Connection& connection : connections)
                        status.channels += connection.channels;
                      done(std::move(status));
                    }));
  };
  gather_.counts<QueueStats>(query_of(QueryKind::queue_sums, {}), std::move(add_clients));
}

}  // namespace warren
