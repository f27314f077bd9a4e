#include "broker/cluster/membership/member.h"

#include <algorithm>
#include <utility>

#include "broker/runtime/log.h"

namespace warren::cluster {

Member::Member(const MemberConfig& config, const Belonging& belonging, Milliseconds lease,
               Parts parts)
    : config_(config),
      with_(parts),
      addresses_(belonging.addresses),
      levels_(parts.levels, lane().reactor().now()),
      registration_(
          lane().reactor(), parts.wire, register_request(config, belonging),
          [this] { return whom_to_ask(); }, std::bind_front(&Member::on_register_reply, this)),
      lease_({lease, config.lease_renewal}, {parts.lanes, parts.wire, parts.node_status, levels_,
                                             std::bind_front(&Member::on_lost, this)}) {}

void Member::start(std::function<void(Error)> refused) {
  refused_ = std::move(refused);
  if (const auto stored = with_.node_status.catalog()) learn_addresses(*stored);
  phase_ = Phase::registering;
  with_.wire.set_peers(addresses_);
  with_.node_status.wait_for("waiting for a metadata leader", NodeStatus::Wait::normal_step);
  registration_.start();
}

std::deque<std::string> Member::whom_to_ask() const {
  std::deque<std::string> all{config_.self.address};
  const auto add = [&all](const std::string& address) {
    if (std::ranges::find(all, address) == all.end()) all.push_back(address);
  };
  for (const peers::PeerAddress& peer : addresses_)
    add(peer.address);
  for (const ConfiguredNode& node : config_.configured)
    if (node.name != config_.self.name) add(node.address);
  std::ranges::for_each(config_.seeds, add);
  return all;
}

void Member::learn_addresses(const catalog::Snapshot& catalog) {
  if (catalog.index().value < session_id_.incarnation.value)
    return;  // Registrar sent newer addresses
  std::vector<peers::PeerAddress> addresses;
  catalog.for_each_node([&](const catalog::NodeInfo& node) {
    addresses.push_back({node.id, node.address, node.name});
  });
  if (addresses.empty() || addresses == addresses_) return;
  addresses_ = std::move(addresses);
  if (phase_ != Phase::unstarted) with_.wire.set_peers(addresses_);
}

bool Member::on_register_reply(const proto::RegisterReply& reply) {
  // A node that is already serving keeps its clients and waits until its name is free.
  if (reply.taken() && !with_.node_status.serving) {
    refused_({ReplyCode::not_allowed, reply.error()});
    return true;
  }
  if (!reply.accepted()) {
    with_.node_status.wait_for("waiting to register with the cluster: " + reply.error(),
                               NodeStatus::Wait::normal_step);
    return false;
  }
  // Without the address of the catalog's leader, this node would never receive the catalog.
  with_.wire.set_peers(addresses_ = addresses_of(reply));
  session_id_ = {NodeId(reply.node()), Incarnation(reply.incarnation())};
  if (catalog_) learn_addresses(*catalog_);
  phase_ = Phase::awaits_catalog;
  with_.node_status.wait_for("waiting for the definitions from the metadata leader",
                             NodeStatus::Wait::normal_step);
  begin_incarnation();
  return true;
}

void Member::begin_incarnation() {
  if (phase_ != Phase::awaits_catalog || !catalog_ ||
      catalog_->index().value < session_id_.incarnation.value)
    return;
  runtime::log_debug("registered with the cluster as incarnation {}",
                     session_id_.incarnation.value);
  phase_ = Phase::active;
  with_.lanes.for_each(
      [session_id = session_id_](Lane& each, EventSink&) { each.begin_incarnation(session_id); });
  with_.node_status.incarnation = session_id_.incarnation;
  with_.node_status.wait_for(
      with_.node_status.serving ? "" : "waiting for a routing lease from the metadata leader",
      NodeStatus::Wait::normal_step);
  lease_.begin(session_id_);
  lane().reactor().post([this] { describe(); });
}

void Member::describe() {
  if (phase_ != Phase::active || describing_ || !catalog_->allows(catalog::layout_level)) return;
  catalog::Description own = config_.description;
  own.drained = with_.node_status.drained;
  if (!catalog_->allows(catalog::spread_level)) own.reactors = 0;
  const catalog::NodeInfo* known = catalog_->node(session_id_.node);
  if (known == nullptr || known->description == own) return;
  describing_ = true;
  define(catalog::DescribeNode{session_id_.node, std::move(own)}, [this](const auto&) {
    lane().reactor().post([this] {
      describing_ = false;
      describe();
    });
  });
}

void Member::on_routed(std::shared_ptr<const catalog::Snapshot> catalog) {
  // A new node passes through the levels while it starts, which is not an upgrade.
  if (catalog_ && catalog->level() > catalog_->level())
    runtime::log_line(
        with_.node_status.serving ? runtime::LogLevel::info : runtime::LogLevel::debug,
        "feature level {} is enabled: a downgrade to a version without it is no longer possible",
        catalog->level().value);
  catalog_ = std::move(catalog);
  learn_addresses(*catalog_);
  levels_.on_catalog(*catalog_);
  lease_.on_routed(catalog_->index());
  registration_.hurry();
  describe();
  begin_incarnation();
}

void Member::on_catalog_leader() {
  lease_.on_leader();
}

// The order matters: revoke the lease, answer all commands, notify clients, then register again.
void Member::on_lost(SessionId session_id) {
  if (phase_ != Phase::active || session_id != session_id_) return;
  runtime::log_warning(
      "the cluster declared this node dead while it was unreachable. Its exclusive and transient "
      "queues are deleted, and it is registering again");
  phase_ = Phase::registering;
  with_.node_status.incarnation = Incarnation();
  lease_.end();
  const auto tell = [](Lane& each, EventSink& sink) {
    each.reactor().at_turn_end(
        [&sink] { sink.on_incarnation_ended(); });  // after lane notifications
  };
  const auto register_again = [this] {
    lane().reactor().post([this] {
      if (phase_ == Phase::registering) registration_.start();
    });
  };
  with_.lanes.for_each([](Lane& each, EventSink&) { each.end_incarnation(); },
                       [=, this] { with_.lanes.for_each(tell, register_again); });
}

void Member::define(const catalog::Command& command, Done<catalog::Outcome> done) {
  const auto* raise = std::get_if<catalog::RaiseLevel>(&command);
  if (raise == nullptr) return lane().wake().sessions().define(command, std::move(done));
  if (phase_ != Phase::active)
    return done(fail(ReplyCode::connection_forced, "this node is not a member of the cluster now"));
  levels_.enable(raise->level, std::move(done), lane().reactor().now());
  lease_.tick();
}

void Member::leave(std::function<void()> done) {
  registration_.stop();
  if (std::exchange(phase_, Phase::left) != Phase::active) return done();
  define(catalog::NodeDead{session_id_.node, session_id_.incarnation},
         [done = std::move(done)](const auto&) { done(); });
}

void Member::stop() {
  phase_ = Phase::left;
  registration_.stop();
  lease_.end();
  levels_.stop();
}

}  // namespace warren::cluster
