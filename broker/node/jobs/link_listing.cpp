#include "broker/node/jobs/link_listing.h"

#include <algorithm>
#include <array>
#include <utility>

#include "broker/catalog/restored_cluster.h"
#include "broker/federation/link_runner.h"

namespace warren {

inspect::FederationLink link_row(const federation::LinkSpec& spec, std::string node,
                                 federation::LinkStatus status, bool are_all_paused) {
  constexpr std::array state_names{"starting", "running", "blocked", "error"};
  const federation::Upstream& upstream = spec.upstream;
  const bool is_exchange = spec.kind == federation::LinkKind::exchange;
  const bool is_paused = upstream.paused || are_all_paused;
  if (is_paused) {
    status.reason = upstream.paused ? "" : catalog::paused_links_reason;
  } else if (!upstream.error.empty()) {
    status.state = federation::LinkState::error;
    status.reason = upstream.error;
  }
  if (status.uri.empty() && !upstream.uris.empty())
    status.uri = federation::shown_uri(upstream.uris.front());
  const bool is_connected = status.state == federation::LinkState::running ||
                            status.state == federation::LinkState::blocked;
  if (!is_connected && std::ranges::any_of(upstream.uris, federation::may_show_password))
    status.uri.clear();
  return {.id = spec.id(),
          .vhost = spec.vhost,
          .type = is_exchange ? "exchange" : "queue",
          .name = spec.name,
          .upstream = spec.upstream_name,
          .policy = spec.policy,
          .source = spec.source,
          .consumer_tag = is_exchange ? "" : upstream.consumer_tag,
          .uri = std::move(status.uri),
          .node = std::move(node),
          .status = is_paused ? "paused" : state_names.at(std::to_underlying(status.state)),
          .since_ms = status.since_ms,
          .reason = std::move(status.reason),
          .last_error = std::move(status.last_error),
          .last_error_ms = status.last_error_ms,
          .backlog = status.backlog,
          .messages = status.messages,
          .messages_per_minute = status.messages_per_minute,
          .last_message_ms = status.last_message_ms};
}

}  // namespace warren
