#include "broker/cluster/membership/registration.h"

#include <utility>

#include "broker/catalog/level_table.h"

namespace warren::cluster {

namespace {
constexpr Milliseconds round_period{300};
constexpr Milliseconds registration_timeout{4000};
}  // namespace

proto::RegisterRequest register_request(const MemberConfig& config, const Belonging& belonging) {
  proto::RegisterRequest request;
  proto::NodeAddress& node = *request.mutable_node();
  node.set_name(config.self.name);
  node.set_node(belonging.member.node);
  node.set_disk(config.disk.value);
  node.set_address(config.self.address);
  node.set_process(config.process);
  request.set_cluster_id(belonging.cluster_id);
  request.set_level(catalog::newest_level.value);
  return request;
}

std::vector<peers::PeerAddress> addresses_of(const proto::RegisterReply& reply) {
  std::vector<peers::PeerAddress> addresses;
  for (const proto::NodeAddress& node : reply.nodes())
    addresses.push_back({NodeId(node.node()), node.address(), node.name()});
  return addresses;
}

void send_registration(peers::Wire& wire, const std::string& address,
                       const proto::RegisterRequest& request, RegisterDone done, int hops) {
  // Call this node by its id, because its host name may still resolve to its former address.
  // A joining node has no id, and the leader at its address can be another process.
  const NodeId self(request.node().node());
  const peers::Where whom =
      self && address == request.node().address() ? peers::Where(self) : address;
  auto replied = [&wire, request, hops, done = std::move(done)](const auto& reply) {
    if (!reply || reply->leader_address().empty() || hops == 1) return done(reply);
    const auto or_this = [reply, done](const auto& next) { done(next ? next : reply); };
    send_registration(wire, reply->leader_address(), request, or_this, hops - 1);
  };
  wire.ask<peers::Register>(whom, request, registration_timeout, std::move(replied));
}

Registration::Registration(runtime::Scheduler& reactor, peers::Wire& wire,
                           proto::RegisterRequest request,
                           std::function<std::deque<std::string>()> addresses, OnReply on_reply)
    : reactor_(reactor),
      wire_(wire),
      request_(std::move(request)),
      addresses_(std::move(addresses)),
      heard_(std::move(on_reply)),
      pause_(reactor) {}

void Registration::start() {
  pause_.cancel();
  unasked_ = addresses_();
  ask_next();
}

void Registration::hurry() {
  if (pause_.is_active()) start();
}

void Registration::stop() {
  stopped_ = true;
  pause_.cancel();
}

void Registration::ask_next() {
  if (unasked_.empty()) return pause_.start(round_period, [this] { start(); });
  send_registration(wire_, unasked_.front(), request_, [this](auto reply) {
    reactor_.post([this, reply = std::move(reply)] {
      if (!stopped_ && !(reply && heard_(*reply))) ask_next();
    });
  });
  unasked_.pop_front();
}

}  // namespace warren::cluster
