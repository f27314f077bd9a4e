// A route maps a method and a path to a handler. Each resource's source defines its own routes.
// Immutable: any thread.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <cstdint>
#include <span>
#include <string_view>
#include <variant>

#include "broker/inspect/inspector.h"
#include "broker/protocols/http/context.h"
#include "broker/protocols/http/request.h"

namespace warren::http {

// Handlers run on the server's reactor. Their first argument outlives them. Before a GET reaches a
// Handler, the router answers 404 if the path's :vhost or :user is not in the catalog.
using Handler = boost::asio::awaitable<Response>(Context&, Request);
// For read-only routes that need nothing but listings. The router checks the path's :vhost only.
using ListingHandler = boost::asio::awaitable<Response>(inspect::Inspector&, Request);

// What the router requires before it calls the handler, which may require more. Administrators
// meet every level.
enum class Access : std::uint8_t {
  anyone,
  any_vhost,      // like `login`, for a handler that hides what the user may not see of the vhost
  visible_vhost,  // a monitor, or a user with permissions in the path's vhost
  login,          // a user with any management tag. If the path has a :vhost, it counts as `vhost`
  vhost,          // a user with permissions in the path's vhost
  policymaker,    // with permissions in the path's vhost
  administrator,
};

// Whether a route works on a node that has lost its quorum.
enum class Quorum : std::uint8_t {
  needed,      // refused unless it is a GET, because a proposed change could take effect later
  not_needed,  // it only reads, concerns nodes or connections, or recovers the quorum
  // It returns messages, which may be newer than a revocation that the node has missed. The router
  // refuses it from the moment at which the routing lease ends.
  needed_to_read,
};

struct Route {
  std::string_view method;
  std::string_view pattern;  // the segments below /api; ":name" matches any one segment
  std::variant<Handler*, ListingHandler*> handler;
  Access access;
  Quorum quorum = Quorum::needed;
};

// If several routes match a request, the one with the fewest parameters wins, and then the first.
std::span<const Route> all_routes();

// messaging/
std::span<const Route> queue_routes();
std::span<const Route> exchange_routes();
std::span<const Route> binding_routes();
std::span<const Route> publish_and_get_routes();
std::span<const Route> browse_routes();
std::span<const Route> move_routes();
std::span<const Route> routing_tester_routes();
std::span<const Route> stream_offset_routes();
std::span<const Route> super_stream_routes();
std::span<const Route> publisher_routes();
std::span<const Route> connection_routes();
std::span<const Route> channel_routes();
std::span<const Route> consumer_routes();

// streams/
std::span<const Route> stream_client_routes();
std::span<const Route> stream_state_routes();

// message_admin/
std::span<const Route> message_search_routes();
std::span<const Route> message_change_routes();

// admin/
std::span<const Route> vhost_routes();
std::span<const Route> user_routes();
std::span<const Route> authentication_routes();
std::span<const Route> trust_store_routes();
std::span<const Route> permission_routes();
std::span<const Route> topic_permission_routes();
std::span<const Route> limit_routes();
std::span<const Route> policy_routes();
std::span<const Route> policy_preview_routes();
std::span<const Route> parameter_routes();
std::span<const Route> global_parameter_routes();
std::span<const Route> shovel_routes();
std::span<const Route> federation_link_routes();
std::span<const Route> federation_pause_routes();
std::span<const Route> event_exchange_routes();
std::span<const Route> feature_flag_routes();
std::span<const Route> deprecated_feature_routes();

// controls/
std::span<const Route> queue_pause_routes();
std::span<const Route> storage_limit_routes();
std::span<const Route> usage_routes();

// cluster/
std::span<const Route> overview_routes();
std::span<const Route> node_routes();
std::span<const Route> health_routes();
std::span<const Route> problem_routes();
std::span<const Route> status_routes();
std::span<const Route> security_check_routes();
std::span<const Route> statistics_routes();
std::span<const Route> member_routes();
std::span<const Route> forced_recovery_routes();
std::span<const Route> failed_group_routes();
std::span<const Route> replica_routes();
std::span<const Route> queue_move_routes();
std::span<const Route> raft_group_routes();
std::span<const Route> local_node_routes();
std::span<const Route> local_host_routes();
std::span<const Route> node_event_routes();

// mqtt/
std::span<const Route> retained_routes();
std::span<const Route> stored_session_routes();

// kafka/
std::span<const Route> kafka_topic_routes();
std::span<const Route> kafka_topic_edit_routes();
std::span<const Route> kafka_record_routes();
std::span<const Route> kafka_produce_routes();
std::span<const Route> kafka_trim_routes();
std::span<const Route> kafka_group_routes();
std::span<const Route> kafka_group_change_routes();
std::span<const Route> kafka_transaction_routes();

// balance/
std::span<const Route> rebalance_routes();

// web/
std::span<const Route> session_routes();
std::span<const Route> token_request_routes();
std::span<const Route> update_routes();
std::span<const Route> search_routes();

// backup/
std::span<const Route> archive_routes();
std::span<const Route> backup_routes();
std::span<const Route> restore_routes();
std::span<const Route> saved_state_routes();
std::span<const Route> restore_state_routes();
std::span<const Route> restore_topic_routes();
std::span<const Route> backup_transaction_routes();
std::span<const Route> restore_tracking_routes();
std::span<const Route> stream_row_routes();
std::span<const Route> kafka_migration_routes();

// definitions/
std::span<const Route> export_routes();
std::span<const Route> import_routes();

}  // namespace warren::http
