#include "broker/cluster/links/link_watch.h"

#include <algorithm>
#include <cstdint>
#include <utility>
#include <vector>

#include "broker/peers/exchange_links.h"
#include "broker/runtime/aligned_wait.h"
#include "broker/runtime/log.h"

namespace warren::cluster {

namespace {

// The first is that of the lease renewals, so that an idle node wakes once for both.
constexpr Milliseconds calm_sample_period{500}, deciding_sample_period{100};
// A keepalive that is this late makes its link seem lost.
constexpr Milliseconds late_after{100};

proto::LinkReport encode_links(const LinkReport& report) {
  proto::LinkReport out;
  out.set_node(report.node.value);
  for (const NodeId node : report.missing)
    out.add_missing(node.value);
  for (const NodeId node : report.reached)
    out.add_reached(node.value);
  out.set_bad_links(report.bad_links);
  out.set_has_lease(report.has_lease);
  out.set_groups_led(report.groups_led);
  out.set_groups_served(report.groups_served);
  out.set_is_stranded(report.is_stranded);
  out.set_is_slow(report.is_slow);
  return out;
}

LinkReport decode_links(const proto::LinkReport& in) {
  LinkReport report{.node = NodeId(in.node()),
                    .bad_links = in.bad_links(),
                    .has_lease = in.has_lease(),
                    .groups_led = in.groups_led(),
                    .groups_served = in.groups_served(),
                    .is_stranded = in.is_stranded(),
                    .is_slow = in.is_slow()};
  for (const std::uint32_t node : in.missing())
    report.missing.emplace(node);
  for (const std::uint32_t node : in.reached())
    report.reached.emplace(node);
  return report;
}

}  // namespace

LinkWatch::LinkWatch(NodeId self, const Lanes& lanes, peers::Wire& wire, NodeStatus& node_status)
    : self_(self),
      lanes_(lanes),
      wire_(wire),
      node_status_(node_status),
      timer_(reactor()),
      table_(self) {}

void LinkWatch::start() {
  wire_.answers().on<peers::ExchangeLinks>([this](const auto& request, const auto& respond) {
    reactor().post([this, respond, report = decode_links(request)] {
      on_report(report);
      respond(encode_links(table_.report()));
    });
  });
  tick();
}

LinkTable::Sample LinkWatch::take_sample() const {
  LinkTable::Sample sample{.has_lease = reactor().now() < node_status_.routes_until.load(),
                           .is_drained = node_status_.drained,
                           .groups_led = static_cast<std::uint32_t>(node_status_.led().size())};
  const std::vector<raft::UnheardNode> unheard = wire_.unheard_nodes();
  if (const auto catalog = node_status_.catalog())
    catalog->for_each_node([&](const catalog::NodeInfo& node) {
      if (node.id == self_) return;
      sample.peers.insert(node.id);
      if (!wire_.reaches_leaders(node.id) ||
          std::ranges::count(unheard, node.id.value, &raft::UnheardNode::node) != 0)
        sample.missing.insert(node.id);
    });
  return sample;
}

void LinkWatch::check_lateness() {
  if (reactor().now() - late_after > tick_due_) table_.on_late(reactor().now());
}

void LinkWatch::tick() {
  check_lateness();
  const LinkTable::Sample sample = take_sample();
  table_.on_sample(sample, reactor().now());
  publish();
  if (table_.wants_reports()) {
    const proto::LinkReport own = encode_links(table_.report());
    for (const NodeId node : sample.peers)
      if (wire_.reaches_leaders(node))
        wire_.ask<peers::ExchangeLinks>(node, own, calm_sample_period, [this](const auto& reply) {
          if (reply) reactor().post([this, report = decode_links(*reply)] { on_report(report); });
        });
  }
  const Milliseconds wait = table_.is_deciding()
                                ? deciding_sample_period
                                : runtime::aligned_wait(calm_sample_period, reactor().wall_ms());
  tick_due_ = reactor().now() + wait;
  timer_.start(wait, [this] { tick(); });
}

void LinkWatch::on_report(LinkReport report) {
  check_lateness();
  table_.on_report(std::move(report), reactor().now());
  publish();
}

void LinkWatch::publish() {
  LinkState state = table_.state();
  const std::vector<BadLink> before = node_status_.links().bad;
  for (const BadLink link : state.bad)
    if (std::ranges::count(before, link.to, &BadLink::to) == 0)
      runtime::log_warning(
          "the link to {} is broken, although other nodes reach that node. Check the network and "
          "the firewalls between the two, in both directions",
          node_status_.name_of(link.to));
  if (state.bad.empty() && !before.empty())
    runtime::log_info("no link of this node is broken any more");
  node_status_.set_links(std::move(state));
  node_status_.is_stranded = table_.is_stranded();
  LinkRanks ranks = table_.ranks();
  if (ranks == ranks_) return;
  ranks_ = std::move(ranks);
  lanes_.for_each([copy = ranks_](Lane& lane, EventSink&) {
    lane.mover().set_link_ranks(copy);
    lane.wake();
  });
}

}  // namespace warren::cluster
