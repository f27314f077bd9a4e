#include "broker/node/alarms/cluster_tls_watch.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <utility>
#include <vector>

#include "broker/runtime/log.h"

namespace warren {

namespace {
constexpr char speaks_tls[] = "TLS";
constexpr char no_plain_fallback[] =
    ". This node makes no plain connections, because its cluster.tls is 'only'. To join a cluster "
    "that still has plain nodes, set it to 'both'";
}  // namespace

http::ClusterTlsFacts ClusterTlsWatch::facts() const {
  if (tls_.mode() == peers::TlsMode::off) return {};
  http::ClusterTlsFacts facts{.mode = requires_tls() ? "only" : "both",
                              .is_only_refused = tls_.mode() == peers::TlsMode::only_pending};
  const auto catalog = status_.catalog();
  if (!catalog) return facts;
  const std::vector<NodeId> reachable = wire_.reachable_nodes();
  const auto failures = tls_.lasting_failures();
  const auto state_of = [&](const catalog::NodeInfo& node) -> std::string {
    if (failures.contains(node.address)) return "TLS fails: " + failures.at(node.address);
    if (std::ranges::count(reachable, node.id) == 0) return "unreachable";
    return tls_.works(node.address) ? speaks_tls : "being checked";
  };
  catalog->for_each_node([&](const catalog::NodeInfo& node) {
    if (node.id != status_.self.load()) facts.peers[node.name] = state_of(node);
  });
  return facts;
}

// A successful call proves both directions, because each end has checked the other's certificate.
std::string ClusterTlsWatch::require_or_explain() {
  if (tls_.mode() != peers::TlsMode::only_pending || !status_.serving) return {};
  std::vector<std::string> lacking;
  for (const auto& [name, state] : facts().peers)
    if (state != speaks_tls) lacking.push_back(name);
  if (!lacking.empty())
    return fmt::format(
        "cluster.tls = only is refused, and plain connections are still accepted, until these "
        "nodes speak TLS: {}",
        fmt::join(lacking, ", "));
  if (const auto marked = data_directory_.set_needs_tls(true); !marked)
    return "cluster.tls = only is not enforced yet: " + marked.error().text;
  tls_.require();
  runtime::log_info("cluster.tls = only is now enforced: plain connections are refused");
  return {};
}

std::string ClusterTlsWatch::report_failures() {
  auto failures = tls_.lasting_failures();
  const char* advice = requires_tls() && !status_.serving ? no_plain_fallback : "";
  std::vector<std::string> texts;
  for (const auto& [address, reason] : failures) {
    texts.push_back(fmt::format("cluster.tls fails with the node at {}: {}", address, reason));
    if (!logged_failures_.contains(address)) runtime::log_warning("{}{}", texts.back(), advice);
  }
  logged_failures_ = std::move(failures);
  return texts.empty() ? "" : fmt::format("{}{}", fmt::join(texts, ". "), advice);
}

std::string ClusterTlsWatch::look() {
  std::string failures = report_failures(), refusal = require_or_explain();
  if (std::exchange(logged_refusal_, refusal) != refusal && !refusal.empty())
    runtime::log_warning("{}", refusal);
  return requires_tls() ? failures : refusal;
}

}  // namespace warren
