#include "broker/node/restore/other_nodes.h"

#include <fmt/format.h>

#include <algorithm>
#include <future>
#include <set>
#include <thread>
#include <utility>

#include "broker/catalog/level_table.h"
#include "broker/cluster/membership/registration.h"
#include "broker/node/alarms/secret_watch.h"
#include "broker/node/cluster_port.h"
#include "broker/node/node_config.h"
#include "broker/peers/grpc/peers.h"
#include "broker/runtime/names.h"
#include "broker/runtime/spare_port.h"

namespace warren {

namespace {

// There is only one round, which includes the first lookup of each name.
constexpr Milliseconds restore_probe_limit{3000};
// The members that miss this node call it within this time, even if its settings name none of them.
constexpr Milliseconds restore_listen_time{450};

std::unexpected<Error> refuse_rival(const proto::ProbeReply& other) {
  const std::string& name = other.self().name();
  return fail(
      ReplyCode::precondition_failed,
      other.cluster_id() == 0
          ? fmt::format("{} is restoring an archive too. Give --restore-archive to only one node, "
                        "and start the others without it",
                        name)
          : fmt::format("{0} belongs to the running cluster '{1}', and the settings make this node "
                        "a part of it. To join {0}, start without --restore-archive. To replace "
                        "that cluster, stop all its nodes and empty their data directories. To "
                        "restore beside it, use a node that its settings do not name",
                        name, other.cluster_name()));
}

}  // namespace

Result<std::optional<std::string>> find_own_cluster(const cluster::MemberConfig& self,
                                                    std::span<const proto::ProbeReply> replies) {
  bool is_named =
      std::ranges::count(self.configured, self.self.name, &cluster::ConfiguredNode::name) != 0;
  const proto::ProbeReply *other = nullptr, *namesake = nullptr;
  for (const proto::ProbeReply& reply : replies) {
    if (reply.self().disk() == self.disk.value)
      is_named = true;
    else if (!reply.empty())
      other = &reply;
    for (const proto::NodeAddress& member : reply.members()) {
      if (member.name() != self.self.name) continue;
      if (member.address() == self.self.address) return reply.self().address();
      namesake = &reply;
    }
  }
  if (namesake != nullptr)
    return fail(ReplyCode::precondition_failed,
                fmt::format("the running cluster '{}' has a node {} at another address. To restore "
                            "beside it, give this node another node.name. To replace that node, "
                            "start without --restore-archive",
                            namesake->cluster_name(), self.self.name));
  if (is_named && other != nullptr) return refuse_rival(*other);
  return std::nullopt;
}

RestorePort::RestorePort(config::Settings settings, DiskId disk)
    : settings_(std::move(settings)), self_(member_config(settings_, disk)) {}

RestorePort::~RestorePort() = default;

Result<std::unique_ptr<RestorePort>> RestorePort::open(config::Settings settings,
                                                       storage::Database& store,
                                                       storage::ReadPool& pool) {
  if (const auto checked = check_cluster_credential(settings); !checked)
    return std::unexpected(checked.error());
  const auto secret = read_secret(settings);
  if (!secret) return std::unexpected(secret.error());
  std::unique_ptr<RestorePort> port(new RestorePort(std::move(settings), DiskId(store.disk_id())));
  auto badge = protect_cluster_port(port->settings_, DataDirectory(port->settings_.data_dir),
                                    port->certificates_, {.is_new = true, .secret = *secret});
  if (!badge) return std::unexpected(badge.error());
  badge->address = port->self_.self.address;
  const config::Endpoint& listener = port->settings_.cluster_listener;
  runtime::reclaim_port(listener.port);
  auto peers =
      peers::Peers::listen(listener.text(), store, pool, [] { return false; }, *std::move(badge));
  if (!peers) return std::unexpected(peers.error());
  port->peers_ = *std::move(peers);
  proto::ProbeReply reply;
  *reply.mutable_self() = cluster::register_request(port->self_, {}).node();
  reply.set_level(catalog::newest_level.value);
  port->peers_->answers().on<peers::Probe>(
      [reply](const auto&, const auto& respond) { respond(reply); });
  std::this_thread::sleep_for(restore_listen_time);
  return port;
}

Result<std::optional<std::string>> RestorePort::probe() {
  silent_node_.clear();
  std::set<std::string> addresses;
  for (const cluster::ConfiguredNode& node : self_.configured)
    addresses.insert(node.address);
  for (const std::string& seed : self_.seeds) {
    const std::vector<std::string> found = runtime::addresses_behind(seed);
    if (found.empty()) silent_node_ = seed;
    addresses.insert(found.begin(), found.end());
  }
  if (std::string caller = peers_->credentials().caller(); !caller.empty())
    addresses.insert(std::move(caller));
  std::vector<std::future<std::optional<proto::ProbeReply>>> pending;
  for (const std::string& address : addresses) {
    const auto told = std::make_shared<std::promise<std::optional<proto::ProbeReply>>>();
    pending.push_back(told->get_future());
    peers_->ask<peers::Probe>(address, {}, restore_probe_limit,
                              [told](auto reply) { told->set_value(std::move(reply)); });
  }
  std::vector<proto::ProbeReply> replies;
  std::size_t next = 0;
  for (const std::string& address : addresses) {
    if (auto reply = pending[next++].get())
      replies.push_back(*std::move(reply));
    else if (address != self_.self.address)
      silent_node_ = address;
  }
  return find_own_cluster(self_, replies);
}

}  // namespace warren
