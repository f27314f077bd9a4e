#include "broker/cluster/founding.h"

#include <future>
#include <random>
#include <utility>

#include "broker/catalog/command_codec.h"
#include "broker/cluster/enrolment.h"
#include "broker/cluster/level_keeper.h"
#include "broker/cluster/recovery.h"
#include "broker/runtime/log.h"
#include "broker/runtime/names.h"

namespace warren::cluster {

namespace {

constexpr Milliseconds round_period{300};
constexpr Milliseconds time_limit{1000};
// Founders that have lost their disks know no node that joined later. Those call within this time.
constexpr Milliseconds listen_time{450};

// What `ask` hands to its argument, on any thread.
template <typename Reply>
std::optional<Reply> wait_for(auto ask) {
  const auto told = std::make_shared<std::promise<std::optional<Reply>>>();
  auto reply = told->get_future();
  ask([told](std::optional<Reply> value) { told->set_value(std::move(value)); });
  return reply.get();
}

template <typename Question>
auto ask(peers::Wire& wire, const std::string& address, const typename Question::Request& request) {
  return wait_for<typename Question::Reply>(
      [&](auto done) { wire.ask<Question>(address, request, time_limit, std::move(done)); });
}

proto::FoundRequest encode_founding(std::uint64_t cluster_id, const std::string& cluster_name,
                                    const std::vector<Founder>& nodes, Level level) {
  proto::FoundRequest request;
  request.set_level(level.value);
  request.set_cluster_id(cluster_id);
  request.set_cluster_name(cluster_name);
  for (const Founder& founder : nodes) {
    auto* node = request.add_nodes();
    node->set_node(founder.node.value);
    node->set_name(founder.name);
    node->set_disk(founder.disk.value);
    node->set_address(founder.address);
  }
  return request;
}

template <typename Nodes>
std::vector<Founder> decode_founders(const Nodes& nodes) {
  std::vector<Founder> founders;
  for (const proto::NodeAddress& node : nodes)
    founders.push_back({NodeId(node.node()), node.name(), DiskId(node.disk()), node.address()});
  return founders;
}

ProbeAnswer answer_of(const proto::ProbeReply& reply) {
  return {reply.self().name(),
          DiskId(reply.self().disk()),
          reply.self().address(),
          reply.empty(),
          reply.cluster_id(),
          reply.cluster_name(),
          decode_founders(reply.founders()),
          level_told(reply.level()),
          level_told(reply.founding_level())};
}

}  // namespace

std::uint64_t draw_cluster_id() {
  std::random_device random;
  return std::uint64_t{random()} << 32 | random() | 1;
}

Founding::Founding(const MemberConfig& config, storage::Database& database,
                   storage::Identity& identity, peers::Wire& wire, Standing& standing)
    : config_(config),
      database_(database),
      identity_(identity),
      wire_(wire),
      standing_(standing),
      formation_(config.self, config.disk, config.configured, config.force_found,
                 !config.seeds.empty()) {
  if (identity.node()) standing.self = NodeId(identity.node()->node);
  wire.answers().on<peers::Probe>(
      [this](const auto&, const auto& respond) { respond(on_probe()); });
  wire.answers().on<peers::Found>(
      [this](const auto& request, const auto& respond) { respond(on_found(request)); });
}

// REQUIRES: the lock. The cluster's id is 0 while there is none.
Belonging Founding::belonging() const {
  if (!identity_.node()) return {};
  const storage::NodeIdentity& stored = *identity_.node();
  proto::FoundRequest founding;
  founding.ParseFromString(stored.founding);
  return {stored.cluster_id,
          founding.cluster_name(),
          {stored.node, config_.disk.value, stored.assigned},
          decode_founders(founding.nodes()),
          level_told(founding.level()),
          {},
          decode_recovery(founding.recovery())};
}

proto::ProbeReply Founding::on_probe() const {
  const std::lock_guard lock(mutex_);
  const Belonging own = belonging();
  proto::ProbeReply reply;
  *reply.mutable_self() = register_request(config_, {}).node();
  reply.set_empty(!identity_.used());
  reply.set_cluster_id(own.cluster_id);
  reply.set_cluster_name(own.cluster_name);
  reply.set_level(catalog::newest_level.value);
  reply.set_founding_level(own.level.value);
  *reply.mutable_founders() =
      encode_founding(own.cluster_id, own.cluster_name, own.founders, own.level).nodes();
  if (own.recovery) reply.set_recovery(catalog::encode_command(*own.recovery));
  const auto catalog = standing_.catalog();
  if (!catalog) return reply;
  const catalog::Roster roster = catalog->roster();
  reply.set_last_node(roster.last_node.value);
  for (const std::uint64_t id : roster.layout.former_ids)
    reply.add_former_ids(id);
  for (const catalog::NodeInfo& node : roster.nodes) {
    proto::NodeAddress& member = *reply.add_members();
    member.set_node(node.id.value);
    member.set_name(node.name);
    member.set_address(node.address);
  }
  return reply;
}

// This node's own round would see the founder's answer too, a little later.
proto::FoundReply Founding::on_found(const proto::FoundRequest& request) {
  std::unique_lock lock(mutex_);
  proto::FoundReply reply;
  reply.set_accepted(belonging().cluster_id == request.cluster_id() ||
                     (!identity_.used() && formation_.accepts(decode_founders(request.nodes()))));
  lock.unlock();
  if (reply.accepted())
    adopt(request);
  else
    reply.set_error("this node's store is not the one that answered empty");
  return reply;
}

void Founding::adopt(const proto::FoundRequest& founding) {
  for (const proto::NodeAddress& founder : founding.nodes())
    if (founder.name() == config_.self.name)
      adopt(founding, founder.node(), catalog::founding_assignment.value);
}

void Founding::adopt(const proto::FoundRequest& founding, std::uint32_t node,
                     std::uint64_t assigned) {
  const std::lock_guard lock(mutex_);
  if (identity_.node()) return;
  // First: it is about to be given what an older program cannot read.
  if (auto marked = database_.set_version(level_told(founding.level()).value); !marked)
    runtime::log_warning("{}", storage::text_of(marked.error()));
  identity_.set_node(
      {founding.cluster_id(), node, config_.self.name, founding.SerializeAsString(), assigned});
  standing_.self = NodeId(node);
  adopted_.notify_all();
}

bool Founding::adopt(const catalog::Recover& order) {
  const std::lock_guard lock(mutex_);
  storage::NodeIdentity node = identity_.node().value_or(storage::NodeIdentity());
  if (order.former_ids.empty() || order.former_ids.back() != node.cluster_id ||
      !database_.set_version(catalog::layout_level.value))
    return false;
  proto::FoundRequest founding;
  founding.ParseFromString(node.founding);
  founding.set_recovery(catalog::encode_command(order));
  node.cluster_id = order.cluster_id;
  node.founding = founding.SerializeAsString();
  identity_.set_node(node);
  return true;
}

std::map<std::string, ProbeAnswer> Founding::probe_round(const std::string& caller) {
  std::map<std::string, ProbeAnswer> round;
  for (const ConfiguredNode& node : formation_.others())
    if (const auto reply = ask<peers::Probe>(wire_, node.address, {}))
      round[node.name] = answer_of(*reply);
  for (const std::string& seed : config_.seeds)
    for (const std::string& address : runtime::addresses_behind(seed))
      if (const auto reply = ask<peers::Probe>(wire_, address, {}))
        round[address] = answer_of(*reply);
  if (const auto reply = caller.empty() ? std::nullopt : ask<peers::Probe>(wire_, caller, {}))
    for (const proto::NodeAddress& member : reply->members())
      if (member.name() == config_.self.name) round[caller] = answer_of(*reply);
  return round;
}

Result<Belonging> Founding::find_or_found(const std::function<bool()>& keep_trying,
                                          const std::function<std::string()>& caller) {
  std::unique_lock lock(mutex_);
  adopted_.wait_for(lock, listen_time, [this] { return identity_.node().has_value(); });
  while (!identity_.node()) {
    lock.unlock();
    if (!keep_trying())
      return fail(ReplyCode::connection_forced, "stopped before the cluster was formed");
    const FormationStep step = formation_.decide(probe_round(caller()));
    if (const auto* wait = std::get_if<Wait>(&step)) standing_.wait_for(wait->reason);
    if (const auto* founding = std::get_if<FoundCluster>(&step)) found(*founding);
    if (const auto* start = std::get_if<StartAsFounder>(&step))
      adopt(encode_founding(start->cluster_id, start->cluster_name, start->founders, start->level));
    if (const auto* how = std::get_if<JoinCluster>(&step))
      if (const auto tried = join(*how); !tried) return std::unexpected(tried.error());
    lock.lock();
    adopted_.wait_for(lock, round_period, [this] { return identity_.node().has_value(); });
  }
  Belonging own = belonging();
  own.addresses = told_addresses_;
  if (own.addresses.empty())
    for (const Founder& founder : own.founders)
      own.addresses.push_back({founder.node, founder.address});
  return own;
}

// This node's own store first: should it die before the others hear, it tells them when it is back.
void Founding::found(const FoundCluster& step) {
  const std::uint64_t cluster_id = draw_cluster_id();
  const std::string& name = config_.found.cluster_name;
  const auto founding = encode_founding(cluster_id, name, step.nodes, step.level);
  adopt(founding);
  runtime::log_info("founding cluster {} of {} nodes", name, step.nodes.size());
  for (const Founder& founder : step.nodes) {
    if (founder.name == config_.self.name) continue;
    const auto reply = ask<peers::Found>(wire_, founder.address, founding);
    if (!reply || !reply->accepted())
      runtime::log_warning("{} did not take the founding: {}; it will ask", founder.name,
                           reply ? reply->error() : "no answer");
  }
}

// An error: another living node has the name, and this one gives up.
Result<void> Founding::join(const JoinCluster& how) {
  standing_.wait_for("joining the cluster through " + how.address);
  const auto reply = wait_for<proto::RegisterReply>([&](auto done) {
    ask_to_enrol(wire_, how.address, register_request(config_, {}), std::move(done));
  });
  if (!reply) return {};
  if (reply->taken()) return fail(ReplyCode::not_allowed, reply->error());
  if (!reply->accepted()) {
    standing_.wait_for("joining through " + how.address + ": " + reply->error());
    return {};
  }
  told_addresses_ = addresses_of(*reply);
  adopt(encode_founding(reply->cluster_id(), reply->cluster_name(), {}, level_told(reply->level())),
        reply->node(), reply->assigned());
  return {};
}

}  // namespace warren::cluster
