// The resources of the HTTP API, one source each. Every handler gets the inspector, which outlives
// it, and the request by value.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <set>
#include <string>
#include <vector>

#include "broker/inspect/inspector.h"
#include "broker/protocols/http/definitions.h"
#include "broker/protocols/http/request.h"

namespace warren::http {

using Handler = boost::asio::awaitable<Response>(inspect::Inspector&, Request);

Handler get_overview;
Handler get_nodes;
Handler get_queues;
Handler get_publishers;  // Warren's own
Handler get_exchanges;
Handler get_bindings;
Handler get_connections;
Handler get_channels;
Handler get_consumers;
Handler get_vhosts;
Handler get_users;
Handler get_permissions;
Handler get_whoami;
Handler get_ready_to_serve_clients;
Handler get_alarms, get_local_alarms, get_port_listener, get_protocol_listener, get_quorum_critical;
Handler get_cluster_name;
Handler get_groups;  // Warren's own
Handler get_digests;
Handler get_status;  // Warren's own: what `warrenctl status` prints
Handler get_ready;   // Warren's own, without a login: for probes

// Those that change definitions, or show them as the catalog has them.
using DefinitionHandler = boost::asio::awaitable<Response>(Definitions&, Request);

DefinitionHandler get_definitions, post_definitions;
DefinitionHandler put_vhost, delete_vhost, protect_vhost, start_vhost;
DefinitionHandler put_user, delete_user, delete_users, get_users_without_permissions;
DefinitionHandler get_password_hash;
DefinitionHandler get_parameters, put_parameter, delete_parameter;
DefinitionHandler get_global_parameters, put_global_parameter, delete_global_parameter;
DefinitionHandler put_cluster_name;
DefinitionHandler change_replica, change_replicas_of_node, post_queue_action;
DefinitionHandler get_nothing, get_no_such_thing, get_auth, get_version;
DefinitionHandler put_permission, delete_permission;
DefinitionHandler get_topic_permissions, put_topic_permission, delete_topic_permission;
DefinitionHandler get_vhost_limits, put_vhost_limit, delete_vhost_limit;
DefinitionHandler get_user_limits, put_user_limit, delete_user_limit;
DefinitionHandler get_policies, put_user_policy, delete_user_policy;
DefinitionHandler delete_connection;
DefinitionHandler put_queue, delete_queue, delete_contents;
DefinitionHandler put_exchange, delete_exchange;
DefinitionHandler post_binding, delete_binding;
DefinitionHandler post_message, take_messages, get_aliveness;
DefinitionHandler put_super_stream;
DefinitionHandler get_feature_flags, enable_feature_flag;
DefinitionHandler get_messages;
DefinitionHandler get_offsets, put_offset;  // Warren's own, as the one before
DefinitionHandler get_operator_policies, put_operator_policy, delete_operator_policy;
DefinitionHandler get_members, post_join, post_leave, post_forget, post_drain;
DefinitionHandler get_recovery, post_recovery;
DefinitionHandler get_copies, post_copies, post_rebalance;

// Nothing: the cluster's layout may be changed.
std::optional<Response> refuse_layout(const catalog::Snapshot* catalog);
std::expected<NodeId, Response> node_named(const catalog::Snapshot& catalog, std::string_view name);

// One node's JSON, which overview and status share with /api/nodes.
boost::json::object node_json(const inspect::Node& node);
boost::json::array listeners_json(const std::vector<inspect::Listener>& listeners);

// The vhosts that the user may see: those with a permission, or all for administrators and
// monitors.
class Visible {
 public:
  static boost::asio::awaitable<Visible> of(inspect::Inspector& inspector, Request request);
  bool vhost(const std::string& name) const { return all_ || vhosts_.contains(name); }
  // Connections and channels: one's own, or all.
  bool user(const std::string& name) const { return all_ || name == user_; }

 private:
  bool all_ = false;
  std::string user_;
  std::set<std::string> vhosts_;
};

}  // namespace warren::http
