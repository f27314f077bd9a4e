#include "broker/peers/tls/node_tls.h"

#include <algorithm>
#include <chrono>
#include <utility>

namespace warren::peers {

namespace {
constexpr std::size_t max_parsed_certificates = 256;
}  // namespace

void NodeTls::set_material(tls::Material material) {
  const std::lock_guard lock(mutex_);
  material_ = std::make_shared<const tls::Material>(std::move(material));
  links_.on_reload();
}

SharedMaterial NodeTls::material() const {
  const std::lock_guard lock(mutex_);
  return material_;
}

void NodeTls::set_members(std::vector<PeerAddress> members) {
  const std::lock_guard lock(mutex_);
  members_ = std::move(members);
}

bool NodeTls::is_member(const std::string& address) const {
  const std::lock_guard lock(mutex_);
  return std::ranges::count(members_, address, &PeerAddress::address) != 0;
}

Route NodeTls::route_to(const std::string& address, std::string target) const {
  const std::lock_guard lock(mutex_);
  const bool has_failed = links_.needs_plain(address);
  if (has_failed && mode_ != TlsMode::only) return {address, std::move(target), nullptr};
  return {address, std::move(target), material_, true, has_failed};
}

bool NodeTls::is_outdated(const Route& route, bool is_up) const {
  if (is_up) return !route.material && (mode_ == TlsMode::only || works(route.address));
  return route.material != route_to(route.address, {}).material;
}

void NodeTls::on_success(const Route& route) {
  const std::lock_guard lock(mutex_);
  if (route.material && route.material == material_) links_.on_tls_success(route.address);
}

bool NodeTls::on_error(const Route& route, const std::string& error) {
  if (mode_ == TlsMode::off) return false;
  const std::lock_guard lock(mutex_);
  if (!route.material) {
    links_.on_plain_failure(route.address);
    return false;
  }
  // Of several IP addresses, gRPC reports only the last one's error. Without a fallback that must
  // not count as a failed handshake, or the node would be slow to reconnect after a partition.
  const bool may_hide_failure = mode_ != TlsMode::only && route.target.contains(',');
  if (std::string reason = tls_failure_in(error); !reason.empty())
    links_.on_tls_failure(route.address, std::move(reason), std::chrono::steady_clock::now());
  else if (is_connect_error(error))
    links_.on_unreachable(route.address, may_hide_failure);
  else
    return false;
  return mode_ != TlsMode::only && links_.needs_plain(route.address);
}

bool NodeTls::take_probe(const std::string& address) {
  const std::lock_guard lock(mutex_);
  return material_ && links_.take_probe(address, std::chrono::steady_clock::now());
}

bool NodeTls::works(const std::string& address) const {
  const std::lock_guard lock(mutex_);
  return links_.works(address);
}

std::map<std::string, std::string> NodeTls::lasting_failures() const {
  const std::lock_guard lock(mutex_);
  return links_.lasting_failures(std::chrono::steady_clock::now());
}

std::string NodeTls::check_caller(const std::string& pem, const std::string& address, NodeId node) {
  const std::lock_guard lock(mutex_);
  if (parsed_.size() >= max_parsed_certificates) parsed_.clear();
  const auto [entry, is_new] = parsed_.try_emplace(pem);
  if (is_new) entry->second = NodeCertificate::parse(pem);
  const NodeCertificate& shown = entry->second;
  std::string problem = shown.problem_for(host_in_address(address));
  const auto member = std::ranges::find(members_, node, &PeerAddress::node);
  if (!problem.empty() || member == members_.end()) return problem;
  // The name also counts, because a member may have moved to an address that is not known here yet.
  if (shown.covers(host_in_address(member->name.substr(member->name.find('@') + 1)))) return {};
  return shown.problem_for(host_in_address(member->address));
}

}  // namespace warren::peers
