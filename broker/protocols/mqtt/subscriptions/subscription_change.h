// SubscriptionChange: one SUBSCRIBE or UNSUBSCRIBE. It checks each filter, submits one catalog
// command for each queue concerned, and updates the table as these commit. Owned by Subscriptions
// until the packet is answered; lives on the connection's reactor.
#pragma once

#include <cstddef>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "broker/protocols/mqtt/connection_context.h"
#include "broker/protocols/mqtt/subscriptions/subscription_table.h"

namespace warren::mqtt {

// Of one session. Each shared subscription has a consumer.
constexpr std::size_t max_shared_subscriptions = 256;

class SubscriptionChange {
 public:
  // Both begin the work. When is_done() becomes true, the client gets a turn.
  SubscriptionChange(ConnectionContext& context, SubscriptionTable& table, const Subscribe& packet);
  SubscriptionChange(ConnectionContext& context, SubscriptionTable& table,
                     const Unsubscribe& packet);

  bool is_done() const { return waits_ == 0; }
  bool awaits_catalog() const { return commands_in_flight_ > 0; }
  // The filters whose retained messages are due. Empty on later calls. REQUIRES: is_done().
  std::vector<std::string> take_retained_filters();
  // Writes the SUBACK or UNSUBACK, and may disconnect the client. REQUIRES: is_done().
  void answer();

 private:
  struct Item {
    Subscription wanted;
    ReasonCode reason = ReasonCode::success;
    std::optional<Subscription> replaced;
    std::optional<std::size_t> repeated_by;  // a later item with the same filter decides
  };

  bool subscribes() const { return answer_type_ == PacketType::suback; }
  void add_item(const Subscribe::Entry& entry, std::uint32_t id);
  ReasonCode reason_of(const Item& item) const {
    return item.repeated_by ? items_[*item.repeated_by].reason : item.reason;
  }
  void start();
  void authorize();
  Result<void> check_permissions(const Item& item) const;
  bool must_verify_session() const;
  bool changes_binding(const Item& item) const;
  void register_pending_filters();
  void submit();
  void submit_for(const std::string& queue, const std::vector<Item*>& items);
  void on_outcome(const std::vector<Item*>& items, const Result<catalog::Outcome>& outcome);
  void end_wait();
  void replace_stale_queues();
  void refuse(Item& item, ReasonCode reason, const std::string& text);

  ConnectionContext& context_;
  SubscriptionTable& table_;
  const PacketType answer_type_;
  const PacketId packet_id_;
  std::vector<Item> items_;
  std::size_t authorized_ = 0;  // items
  std::size_t waits_ = 1;       // for the authorizer and the session's check, then the commands
  std::size_t commands_in_flight_ = 0;
  bool found_stale_queue_ = false, are_filters_taken_ = false;
  int retries_left_ = 3;
  ReasonCode disconnect_reason_ = ReasonCode::success;
  std::string refusal_;
  std::optional<PendingFilters::Registration> pending_;
  service::CallbackGuard guard_;
};

}  // namespace warren::mqtt
