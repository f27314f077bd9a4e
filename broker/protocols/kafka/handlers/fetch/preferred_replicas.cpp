#include "broker/protocols/kafka/handlers/fetch/preferred_replicas.h"

#include <optional>

#include "broker/protocols/kafka/handlers/fetch/zone_replicas.h"
#include "broker/service/log/log.h"

namespace warren::kafka {

namespace {

// How often an unchanged session is checked, and a replica that is not current is asked.
constexpr Milliseconds zone_check_interval{1000};

bool has_node_in_zone(const catalog::Snapshot& catalog, std::string_view zone) {
  bool has_node = false;
  catalog.for_each_node(
      [&](const catalog::NodeInfo& node) { has_node = has_node || is_in_zone(&node, zone); });
  return has_node;
}

}  // namespace

void PreferredReplicas::choose(FetchSession& session, std::string_view zone, Then then) {
  const BootTime now = context_.node().reactor().now();
  if (now < session.next_zone_check) return then({});
  session.next_zone_check = now + zone_check_interval;
  if (!has_node_in_zone(context_.catalog(), zone)) return then({});
  std::erase_if(lagging_until_, [now](const auto& one) { return now >= one.second; });
  std::vector<Candidate> candidates = find_candidates(session, zone);
  if (candidates.empty()) return then({});
  round_ = std::make_shared<Round>(Round{std::move(candidates), std::move(then)});
  for (const Candidate& candidate : round_->candidates)
    if (round_->is_current.try_emplace(candidate.replica, false).second) ask(candidate);
  timer_.start(busy_fetch_patience, [this] { finish(); });
}

std::vector<PreferredReplicas::Candidate> PreferredReplicas::find_candidates(
    const FetchSession& session, std::string_view zone) {
  service::ReactorContext& node = context_.node();
  std::vector<NodeId> usable = node.log().responsive_nodes();
  for (const NodeId stranded : node.log().stranded_nodes())
    std::erase(usable, stranded);
  ZoneReplicas replicas(context_.catalog(), node.session_id().node, context_.listener, zone,
                        std::move(usable));
  const BootTime now = node.reactor().now();
  std::vector<Candidate> candidates;
  const FetchSet::TopicKey* key = nullptr;
  std::optional<catalog::Topic> topic;
  for (std::size_t slot = 0; slot < session.states().size(); ++slot) {
    const PartitionState& state = session.states()[slot];
    if (state.has_failed() || !replicas.may_redirect(state.group) ||
        !history_.admits(state.stream, session.set().positions()[slot].offset, now))
      continue;
    const FetchSet::Member& member = session.set().members()[slot];
    if (std::exchange(key, member.topic) != member.topic) topic = session.find_topic(*key);
    if (!topic) continue;
    const std::vector<NodeId> nodes = replicas.of(topic->definition(), member.index, state.group);
    // The streams of a group are spread over its replicas in the zone.
    for (std::size_t i = 0; i < nodes.size(); ++i)
      if (const Replica replica(state.group, nodes[(state.stream.value + i) % nodes.size()]);
          !lagging_until_.contains(replica))
        candidates.push_back({slot, state.stream, replica});
  }
  return candidates;
}

// Only this object owns the round, so it exists if the round does.
void PreferredReplicas::ask(const Candidate& candidate) {
  const auto [group, node] = candidate.replica;
  context_.node().log().check_current(
      node, group, candidate.stream,
      [this, round = std::weak_ptr(round_), replica = candidate.replica](bool is_current) {
        if (round.expired()) return;
        round_->is_current[replica] = is_current;
        if (++round_->answers == round_->is_current.size()) finish();
      });
}

void PreferredReplicas::finish() {
  timer_.cancel();
  const std::shared_ptr<Round> round = std::move(round_);
  const BootTime now = context_.node().reactor().now();
  Redirects redirects;
  for (const Candidate& candidate : round->candidates)
    if (round->is_current.at(candidate.replica))
      redirects.try_emplace(candidate.slot, candidate.replica.second);
    else
      lagging_until_[candidate.replica] = now + zone_check_interval;
  round->then(std::move(redirects));
}

}  // namespace warren::kafka
