#include "broker/cluster/member.h"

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
      enrolment_(
          lane().reactor(), parts.wire, register_request(config, belonging),
          [this] { return whom_to_ask(); }, std::bind_front(&Member::on_enrolled, this)),
      lease_({lease, config.lease_renewal}, {parts.lanes, parts.wire, parts.standing, levels_,
                                             std::bind_front(&Member::on_lost, this)}) {}

void Member::start(std::function<void(Error)> refused) {
  refused_ = std::move(refused);
  if (const auto stored = with_.standing.catalog()) learn_addresses(*stored);
  phase_ = Phase::enrols;
  with_.wire.set_peers(addresses_);
  with_.standing.wait_for("the catalog to have a leader");
  enrolment_.start();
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
  if (catalog.index().value < life_.incarnation.value) return;  // the Registrar has told newer ones
  std::vector<peers::PeerAddress> addresses;
  catalog.for_each_node(
      [&](const catalog::NodeInfo& node) { addresses.push_back({node.id, node.address}); });
  if (addresses.empty() || addresses == addresses_) return;
  addresses_ = std::move(addresses);
  if (phase_ != Phase::unstarted) with_.wire.set_peers(addresses_);
}

bool Member::on_enrolled(const proto::RegisterReply& reply) {
  // A node that serves already keeps its clients, and waits for its name.
  if (reply.taken() && !with_.standing.serving) {
    refused_({ReplyCode::not_allowed, reply.error()});
    return true;
  }
  if (!reply.accepted()) {
    with_.standing.wait_for("registering with the cluster: " + reply.error());
    return false;
  }
  // Without a way back to its leader the catalog would never come.
  with_.wire.set_peers(addresses_ = addresses_of(reply));
  life_ = {NodeId(reply.node()), Incarnation(reply.incarnation())};
  if (catalog_) learn_addresses(*catalog_);
  phase_ = Phase::awaits_catalog;
  with_.standing.wait_for("the definitions to arrive");
  begin_life();
  return true;
}

void Member::begin_life() {
  if (phase_ != Phase::awaits_catalog || !catalog_ ||
      catalog_->index().value < life_.incarnation.value)
    return;
  runtime::log_info("registered as node {} with incarnation {}", life_.node.value,
                    life_.incarnation.value);
  phase_ = Phase::lives;
  with_.lanes.for_each([life = life_](Lane& each, Outlet&) { each.begin_life(life); });
  with_.standing.life = life_.incarnation;
  with_.standing.wait_for(with_.standing.serving ? "" : "the routing lease");
  lease_.begin(life_);
  lane().reactor().post([this] { describe(); });
}

void Member::describe() {
  if (phase_ != Phase::lives || describing_ || !catalog_->allows(catalog::layout_level)) return;
  catalog::Description own = config_.description;
  own.drained = with_.standing.drained;
  const catalog::NodeInfo* known = catalog_->node(life_.node);
  if (known == nullptr || known->description == own) return;
  describing_ = true;
  define(catalog::DescribeNode{life_.node, std::move(own)}, [this](const auto&) {
    lane().reactor().post([this] {
      describing_ = false;
      describe();
    });
  });
}

void Member::on_routed(std::shared_ptr<const catalog::Snapshot> catalog) {
  if (catalog_ && catalog->level() > catalog_->level())
    runtime::log_info("the cluster goes by level {}: programs that cannot read it are refused",
                      catalog->level().value);
  catalog_ = std::move(catalog);
  learn_addresses(*catalog_);
  levels_.on_catalog(*catalog_);
  lease_.on_routed(catalog_->index());
  enrolment_.hurry();
  describe();
  begin_life();
}

void Member::on_catalog_leader() {
  lease_.on_leader();
}

// In this order: no lease, all commands answered, programs told, a new registration.
void Member::on_lost(SessionId life) {
  if (phase_ != Phase::lives || life != life_) return;
  runtime::log_warning(
      "the cluster declared this node dead while it was out of reach; "
      "its exclusive and transient queues are gone, registering again");
  phase_ = Phase::enrols;
  with_.standing.life = Incarnation();
  lease_.end();
  const auto tell = [](Lane& each, Outlet& outlet) {
    each.reactor().at_turn_end([&outlet] { outlet.on_life_lost(); });  // behind the lane's news
  };
  const auto enrol = [this] {
    lane().reactor().post([this] {
      if (phase_ == Phase::enrols) enrolment_.start();
    });
  };
  with_.lanes.for_each([](Lane& each, Outlet&) { each.end_life(); },
                       [=, this] { with_.lanes.for_each(tell, enrol); });
}

void Member::define(const catalog::Command& command, Done<catalog::Outcome> done) {
  const auto* raise = std::get_if<catalog::RaiseLevel>(&command);
  if (raise == nullptr) return lane().wake().sessions().define(command, std::move(done));
  if (phase_ != Phase::lives)
    return done(fail(ReplyCode::connection_forced, "this node is not a member of the cluster now"));
  levels_.enable(raise->level, std::move(done), lane().reactor().now());
  lease_.tick();
}

void Member::leave(std::function<void()> done) {
  enrolment_.stop();
  if (std::exchange(phase_, Phase::left) != Phase::lives) return done();
  define(catalog::NodeDead{life_.node, life_.incarnation},
         [done = std::move(done)](const auto&) { done(); });
}

void Member::stop() {
  phase_ = Phase::left;
  enrolment_.stop();
  lease_.end();
  levels_.stop();
}

}  // namespace warren::cluster
