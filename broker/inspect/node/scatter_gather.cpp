#include "broker/inspect/node/scatter_gather.h"

#include <algorithm>

#include "broker/catalog/level_6.h"
#include "broker/inspect/node/legacy_queries.h"

namespace warren {

namespace {

constexpr Milliseconds timeout{1000}, probe_timeout{700};
constexpr Milliseconds drain_timeout{20000};    // the node first disconnects its clients
constexpr Milliseconds forecast_timeout{4000};  // the node may visit messages for two seconds
// A node that scans all queues serves its clients in between, so it gets extra time.
constexpr std::size_t queues_a_ms = 25;

struct Round {
  std::size_t left;
  inspect::Done<std::string> done;
  inspect::OnUnanswered on_unanswered;
  std::vector<std::string> rows{};
  std::vector<NodeId> answered{};
};

proto::InspectRequest request_of(const std::string& kind, std::uint32_t version) {
  proto::InspectRequest request;
  request.set_kind(kind);
  request.set_version(version);
  return request;
}

}  // namespace

void ScatterGather::ask(const proto::InspectRequest& request, Milliseconds time_limit,
                        inspect::Done<std::string> done, inspect::OnUnanswered on_unanswered) {
  const std::vector<NodeId> nodes = wire_.responsive_nodes();
  const auto round =
      std::make_shared<Round>(nodes.size(), std::move(done), std::move(on_unanswered));
  const auto take = [this, round](NodeId node, std::optional<proto::InspectReply>& reply) {
    if (reply) {
      round->rows.push_back(std::move(*reply->mutable_rows()));
      round->answered.push_back(node);
    }
    if (--round->left > 0) return;
    if (round->on_unanswered) round->on_unanswered(live_nodes_except(round->answered));
    round->done(std::move(round->rows));
  };
  for (const NodeId node : nodes)
    wire_.ask<peers::Inspect>(node, request, time_limit, [this, take, node](auto reply) {
      worker_.post([take, node, reply = std::move(reply)]() mutable { take(node, reply); });
    });
}

// A node that refuses connections has ended, even if no quorum is left to declare it dead. That
// does not hold for one that has connected to this node since, as after a restart.
std::vector<std::string> ScatterGather::live_nodes_except(
    const std::vector<NodeId>& answered) const {
  std::vector<NodeId> excused = answered;
  for (const raft::UnheardNode& unheard : wire_.unheard_nodes())
    if (unheard.refuses) excused.emplace_back(unheard.node);
  std::vector<std::string> names;
  if (const auto catalog = status_.catalog())
    catalog->for_each_node([&](const catalog::NodeInfo& node) {
      if (!node.away() && std::ranges::count(excused, node.id) == 0) names.push_back(node.name);
    });
  return names;
}

std::vector<inspect::SilentNode> ScatterGather::silent_nodes() const {
  std::vector<inspect::SilentNode> rows;
  if (const auto catalog = status_.catalog())
    catalog->for_each_node([&](const catalog::NodeInfo& node) {
      if (const auto silent = wire_.silent_for(node.id))
        rows.push_back({node.name, static_cast<std::uint64_t>(*silent / Milliseconds(1))});
    });
  return rows;
}

std::vector<std::string> ScatterGather::missing_nodes(const Answers& got) const {
  std::vector<std::string> names;
  if (const auto catalog = status_.catalog())
    catalog->for_each_node([&](const catalog::NodeInfo& node) {
      if (!node.away() && !got.nodes.contains(node.name)) names.push_back(node.name);
    });
  return names;
}

// Every release answers a probe at once, without involving a reactor. Release 0.5.0 sends no row.
void ScatterGather::probe(std::move_only_function<void(Probed)> done) {
  struct Probes {
    std::size_t left;
    std::move_only_function<void(Probed)> done;
    Probed answered{};
  };
  const std::vector<NodeId> nodes = wire_.responsive_nodes();
  const auto probes = std::make_shared<Probes>(nodes.size(), std::move(done));
  const auto take = [probes](NodeId node, const std::optional<proto::InspectReply>& reply) {
    if (reply) {
      const auto rows =
          inspect::decode_rows<inspect::CatchUpState>(reply->rows(), inspect::Form::sized);
      probes->answered[node] = rows.empty() ? inspect::CatchUpState() : rows.front();
    }
    if (--probes->left == 0) probes->done(std::move(probes->answered));
  };
  for (const NodeId node : nodes)
    wire_.ask<peers::Inspect>(node, request_of("", probe_version), probe_timeout,
                              [this, take, node](const auto& reply) {
                                worker_.post([take, node, reply] { take(node, reply); });
                              });
}

void ScatterGather::ask_text(std::string text, std::move_only_function<void(Answers)> done,
                             inspect::OnUnanswered on_unanswered) {
  auto join = [done = std::move(done)](std::vector<std::string> replies) mutable {
    Answers got;
    for (std::string& reply : replies)
      got.parts.push_back(inspect::legacy::rows_of_reply(std::move(reply)));
    done(std::move(got));
  };
  worker_.post([this, text = std::move(text), join = std::move(join),
                on_unanswered = std::move(on_unanswered)]() mutable {
    ask(request_of(text, inspect::legacy::version), timeout, std::move(join),
        std::move(on_unanswered));
  });
}

void ScatterGather::ask(const Query& query, std::move_only_function<void(Answers)> done,
                        inspect::OnUnanswered on_unanswered) {
  const auto catalog = status_.catalog();
  if (!catalog) return done({});
  const bool is_sized = catalog->allows(catalog::level_6);
  if (auto text = is_sized ? std::nullopt : inspect::legacy::text_of(query))
    return ask_text(*std::move(text), std::move(done), std::move(on_unanswered));
  const inspect::Form form = is_sized ? inspect::Form::sized : inspect::Form::full;
  const auto asked = static_cast<QueryKind>(query.asked);
  const bool walks = asked == QueryKind::symptoms || asked == QueryKind::overdue ||
                     asked == QueryKind::log_states || asked == QueryKind::owner_usage ||
                     (asked <= QueryKind::queue_memory && query.queues.empty());
  const bool drains = asked == QueryKind::drain || asked == QueryKind::revive;
  const bool forecasts = asked == QueryKind::forecasts;
  const Milliseconds time_limit =
      (drains      ? drain_timeout
       : forecasts ? forecast_timeout
                   : timeout) +
      Milliseconds(walks || forecasts ? catalog->queue_count() / queues_a_ms : 0);
  auto join = [form, done = std::move(done)](const std::vector<std::string>& replies) mutable {
    Answers got{form};
    for (const std::string& reply : replies) {
      for (Answer& answer : inspect::decode_rows<Answer>(reply, form)) {
        got.nodes.insert(std::move(answer.node));
        std::ranges::move(answer.parts, std::back_inserter(got.parts));
      }
    }
    done(std::move(got));
  };
  worker_.post(
      [this, request = request_of(query.text(form), is_sized ? sized_version : counts_version),
       time_limit, join = std::move(join), on_unanswered = std::move(on_unanswered)]() mutable {
        ask(request, time_limit, std::move(join), std::move(on_unanswered));
      });
}

}  // namespace warren
