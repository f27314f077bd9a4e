#include "broker/ctl/verbs.h"

namespace warren::ctl {

namespace {

Verb list_queues() {
  return {"list_queues",
          "Queues of a virtual host",
          "Listing queues for vhost {vhost} ...",
          "/api/queues/{vhost}",
          {"name", "messages"},
          {{"name", "name"},
           {"durable", "durable"},
           {"auto_delete", "auto_delete"},
           {"arguments", "arguments"},
           {"policy", "policy"},
           {"operator_policy", "operator_policy"},
           {"effective_policy_definition", "effective_policy_definition"},
           {"pid", "node"},
           {"owner_pid", "owner_pid_details.name"},
           {"exclusive", "exclusive"},
           {"messages_ready", "messages_ready"},
           {"messages_unacknowledged", "messages_unacknowledged"},
           {"messages", "messages"},
           {"messages_delayed", "messages_delayed"},
           {"messages_dlx", "messages_dlx"},
           {"message_bytes", "message_bytes"},
           {"consumers", "consumers"},
           {"state", "state"},
           {"type", "type"},
           {"leader", "leader"},
           {"members", "members"},
           {"online", "online"},
           {"notice", "warren_notice"},
           {"group", "warren_group"}},
          true};
}

Verb list_exchanges() {
  return {"list_exchanges",
          "Exchanges of a virtual host",
          "Listing exchanges for vhost {vhost} ...",
          "/api/exchanges/{vhost}",
          {"name", "type"},
          {{"name", "name"},
           {"type", "type"},
           {"durable", "durable"},
           {"auto_delete", "auto_delete"},
           {"internal", "internal"},
           {"arguments", "arguments"},
           {"policy", "policy"}}};
}

Verb list_bindings() {
  return {"list_bindings",
          "Bindings of a virtual host",
          "Listing bindings for vhost {vhost}...",
          "/api/bindings/{vhost}",
          {"source_name", "source_kind", "destination_name", "destination_kind", "routing_key",
           "arguments"},
          {{"source_name", "source"},
           {"source_kind", "=exchange"},
           {"destination_name", "destination"},
           {"destination_kind", "destination_type"},
           {"routing_key", "routing_key"},
           {"arguments", "arguments"}}};
}

Verb list_connections() {
  return {"list_connections",
          "AMQP connections",
          "Listing connections ...",
          "/api/connections",
          {"user", "peer_host", "peer_port", "state"},
          {{"pid", "name"},
           {"name", "name"},
           {"user_provided_name", "user_provided_name"},
           {"node", "node"},
           {"port", "port"},
           {"host", "host"},
           {"peer_port", "peer_port"},
           {"peer_host", "peer_host"},
           {"ssl", "ssl"},
           {"state", "state"},
           {"channels", "channels"},
           {"protocol", "protocol"},
           {"auth_mechanism", "auth_mechanism"},
           {"user", "user"},
           {"vhost", "vhost"},
           {"timeout", "timeout"},
           {"frame_max", "frame_max"},
           {"channel_max", "channel_max"},
           {"client_properties", "client_properties"},
           {"connected_at", "connected_at"},
           {"recv_oct", "recv_oct"},
           {"send_oct", "send_oct"},
           {"send_pend", "send_pend"}}};
}

Verb list_channels() {
  return {"list_channels",
          "AMQP channels",
          "Listing channels ...",
          "/api/channels",
          {"pid", "user", "consumer_count", "messages_unacknowledged"},
          {{"pid", "name"},
           {"name", "name"},
           {"connection", "connection_details.name"},
           {"number", "number"},
           {"node", "node"},
           {"user", "user"},
           {"vhost", "vhost"},
           {"transactional", "transactional"},
           {"confirm", "confirm"},
           {"state", "state"},
           {"consumer_count", "consumer_count"},
           {"messages_unacknowledged", "messages_unacknowledged"},
           {"messages_uncommitted", "messages_uncommitted"},
           {"acks_uncommitted", "acks_uncommitted"},
           {"messages_unconfirmed", "messages_unconfirmed"},
           {"prefetch_count", "prefetch_count"},
           {"global_prefetch_count", "global_prefetch_count"}}};
}

Verb list_consumers() {
  return {"list_consumers",
          "Consumers of a virtual host",
          "Listing consumers in vhost {vhost} ...",
          "/api/consumers/{vhost}",
          {"queue_name", "channel_pid", "consumer_tag", "ack_required", "prefetch_count", "active",
           "arguments"},
          {{"queue_name", "queue.name"},
           {"channel_pid", "channel_details.name"},
           {"consumer_tag", "consumer_tag"},
           {"ack_required", "ack_required"},
           {"prefetch_count", "prefetch_count"},
           {"active", "active"},
           {"activity_status", "activity_status"},
           {"arguments", "arguments"}}};
}

Verb list_vhosts() {
  return {"list_vhosts",
          "Virtual hosts",
          "Listing vhosts ...",
          "/api/vhosts",
          {"name"},
          {{"name", "name"},
           {"tracing", "tracing"},
           {"description", "description"},
           {"tags", "tags"},
           {"default_queue_type", "default_queue_type"}}};
}

Verb list_users() {
  return {"list_users", "Users and their tags", "Listing users ...",
          "/api/users", {"user", "tags"},       {{"user", "name"}, {"tags", "tags"}}};
}

Verb list_permissions() {
  return {"list_permissions",
          "Permissions in a virtual host",
          "Listing permissions for vhost \"{vhost}\" ...",
          "/api/vhosts/{vhost}/permissions",
          {"user", "configure", "write", "read"},
          {{"user", "user"}, {"configure", "configure"}, {"write", "write"}, {"read", "read"}}};
}

Verb list_topic_permissions() {
  return {"list_topic_permissions",
          "Topic permissions in a virtual host",
          "Listing topic permissions for vhost \"{vhost}\" ...",
          "/api/vhosts/{vhost}/topic-permissions",
          {"user", "exchange", "write", "read"},
          {{"user", "user"}, {"exchange", "exchange"}, {"write", "write"}, {"read", "read"}}};
}

Verb list_policies(std::string_view name, std::string_view help, std::string_view heading,
                   std::string_view path) {
  return {name,
          help,
          heading,
          path,
          {"vhost", "name", "pattern", "apply-to", "definition", "priority"},
          {{"vhost", "vhost"},
           {"name", "name"},
           {"pattern", "pattern"},
           {"apply-to", "apply-to"},
           {"definition", "definition", true},
           {"priority", "priority"}}};
}

Verb list_vhost_limits() {
  return {"list_vhost_limits",
          "Limits of a virtual host",
          "Listing limits for vhost \"{vhost}\" ...",
          "/api/vhost-limits/{vhost}",
          {"vhost", "limits"},
          {{"vhost", "vhost"}, {"limits", "value", true}}};
}

Verb list_user_limits() {
  return {"list_user_limits", "Limits of users",  "Listing limits of all users ...",
          "/api/user-limits", {"user", "limits"}, {{"user", "user"}, {"limits", "value", true}}};
}

Verb list_feature_flags() {
  return {"list_feature_flags",
          "What the cluster may use, and whether older programs can be put back",
          "Listing feature flags ...",
          "/api/feature-flags",
          {"name", "state"},
          {{"name", "name"},
           {"state", "state"},
           {"stability", "stability"},
           {"provided_by", "provided_by"},
           {"desc", "desc"},
           {"doc_url", "doc_url"}}};
}

Verb list_members() {
  return {"list_members",
          "Nodes of the cluster, with their copies and the groups that are moving",
          "Listing members ...",
          "/api/warren/members",
          {"name", "state", "zone", "copies", "moving"},
          {{"name", "name"},
           {"state", "state"},
           {"address", "address"},
           {"zone", "zone"},
           {"voter", "voter"},
           {"copies", "copies"},
           {"moving", "moving"}}};
}

Verb list_groups() {
  return {"list_groups",
          "Raft groups: leader, members, log range, lag",
          "Listing groups ...",
          "/api/warren/groups",
          {"group", "kind", "leader", "members", "term", "first_entry", "last_entry", "lag"},
          {{"group", "group"},
           {"kind", "kind"},
           {"leader", "leader"},
           {"members", "members"},
           {"term", "term"},
           {"first_entry", "first_entry"},
           {"last_entry", "last_entry"},
           {"commit", "commit"},
           {"applied", "applied"},
           {"snapshot", "snapshot"},
           {"lag", "lag"},
           {"queues", "queues"},
           {"messages", "messages"},
           {"log_bytes", "log_bytes"}}};
}

}  // namespace

std::span<const Verb> listing_verbs() {
  static const std::vector<Verb> verbs{
      list_queues(),
      list_exchanges(),
      list_bindings(),
      list_connections(),
      list_channels(),
      list_consumers(),
      list_vhosts(),
      list_users(),
      list_permissions(),
      list_groups(),
      list_members(),
      list_topic_permissions(),
      list_vhost_limits(),
      list_user_limits(),
      list_feature_flags(),
      list_policies("list_policies", "Policies of a virtual host",
                    "Listing policies for vhost \"{vhost}\" ...", "/api/policies/{vhost}"),
      list_policies("list_operator_policies", "Operator policies of a virtual host",
                    "Listing operator policy overrides for vhost \"{vhost}\" ...",
                    "/api/operator-policies/{vhost}")};
  return verbs;
}

}  // namespace warren::ctl
