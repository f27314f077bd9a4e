// Router: decides whether a client may publish a message, and which queues it reaches. The checks
// come in RabbitMQ's order. Owned by the publisher; lives on its reactor.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>
#include "broker/service/client.h"
#include "broker/service/message.h"
#include "broker/service/publish/destinations.h"
#include "broker/service/stats/channel_stats.h"

namespace warren::service {

class Router {
 public:
  Router(Client& client, ChannelStats& stats) : client_(client), stats_(stats) {}

  // `has_body` is also true if the body is not with the message. REQUIRES: the node has its routing
  // lease. Errors: 403, 404, 406.
  Result<void> route(const Message& message, bool has_body);
  // The destinations that the last call of route() found.
  const Destinations& destinations() const { return to_; }
  std::span<const QueueId> queues() const { return queues_; }
  // See Publisher::set_client_id().
  void set_client_id(std::string_view id) { client_id_ = id; }
  void rest();

 private:
  Result<void> find_queues(const catalog::Snapshot& catalog, const Message& message,
                           std::span<const std::string> cc_keys);
  bool apply_filters(const catalog::Snapshot& catalog, const Message& message);
  void sort_into_groups(const catalog::Snapshot& catalog);
  Result<void> check_properties(const amqp::PropertyScan& properties);
  Result<void> check_preparation(const Result<queue::Preparation>& preparation);

  Client& client_;
  ChannelStats& stats_;
  std::string_view client_id_;
  // Consecutive messages usually have the same route, so the last route is cached.
  CatalogIndex index_;
  std::optional<std::string> queue_name_;  // set if the route was found by this name alone
  std::vector<QueueId> queues_;
  bool reaches_queue_ = false;  // an exchange's hidden history queue does not count
  bool is_filtered_ = false;    // a subscription's filter has rejected the last message
  Destinations to_;
  std::vector<QueueId> found_;  // reused between calls to avoid allocations
};

}  // namespace warren::service
