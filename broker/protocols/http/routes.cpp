#include "broker/protocols/http/routes.h"

#include <array>
#include <vector>

namespace warren::http {

namespace {

constexpr std::array route_tables{
    &queue_routes,
    &exchange_routes,
    &binding_routes,
    &publish_and_get_routes,
    &browse_routes,
    &stream_offset_routes,
    &retained_routes,
    &stored_session_routes,
    &super_stream_routes,
    &publisher_routes,
    &connection_routes,
    &channel_routes,
    &consumer_routes,
    &stream_client_routes,
    &stream_state_routes,
    &kafka_topic_routes,
    &kafka_topic_edit_routes,
    &kafka_record_routes,
    &kafka_produce_routes,
    &kafka_trim_routes,
    &kafka_group_routes,
    &kafka_group_change_routes,
    &kafka_transaction_routes,
    &vhost_routes,
    &user_routes,
    &authentication_routes,
    &trust_store_routes,
    &permission_routes,
    &topic_permission_routes,
    &limit_routes,
    &storage_limit_routes,
    &usage_routes,
    &queue_pause_routes,
    &policy_routes,
    &policy_preview_routes,
    &parameter_routes,
    &global_parameter_routes,
    &shovel_routes,
    &federation_link_routes,
    &federation_pause_routes,
    &event_exchange_routes,
    &feature_flag_routes,
    &deprecated_feature_routes,
    &overview_routes,
    &node_routes,
    &health_routes,
    &status_routes,
    &security_check_routes,
    &statistics_routes,
    &member_routes,
    &forced_recovery_routes,
    &failed_group_routes,
    &replica_routes,
    &queue_move_routes,
    &raft_group_routes,
    &rebalance_routes,
    &local_node_routes,
    &local_host_routes,
    &node_event_routes,
    &move_routes,
    &message_search_routes,
    &message_change_routes,
    &routing_tester_routes,
    &problem_routes,
    &session_routes,
    &token_request_routes,
    &update_routes,
    &search_routes,
    &archive_routes,
    &backup_routes,
    &saved_state_routes,
    &restore_routes,
    &restore_state_routes,
    &restore_topic_routes,
    &backup_transaction_routes,
    &restore_tracking_routes,
    &stream_row_routes,
    &kafka_migration_routes,
    &export_routes,
    &import_routes,
};

}  // namespace

std::span<const Route> all_routes() {
  static const std::vector<Route> all = [] {
    std::vector<Route> routes;
    for (const auto table : route_tables) {
      const std::span<const Route> resource = table();
      routes.insert(routes.end(), resource.begin(), resource.end());
    }
    return routes;
  }();
  return all;
}

}  // namespace warren::http
