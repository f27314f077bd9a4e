// Deliveries: holds the active subscriptions, and writes their MESSAGE frames. Owned by Commands;
// lives on its reactor.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "broker/protocols/stomp/acknowledgements.h"
#include "broker/selector/expression.h"

namespace warren::stomp {

enum class AckMode : std::uint8_t { automatic, cumulative, individual };

struct Subscription {
  std::optional<std::string> id;  // optional in STOMP 1.0
  std::string queue;
  AckMode ack_mode = AckMode::automatic;
  bool is_topic = false;
  // For a queue that exists only for this subscription. Messages that do not match are discarded,
  // because a filter on the consumer would leave them there forever.
  selector::Expression discard_unless;
};

class Deliveries final : public service::DeliverySink {
 public:
  Deliveries(ConnectionContext& context, service::Channel& channel,
             Acknowledgements& acknowledgements)
      : context_(context), channel_(channel), acknowledgements_(acknowledgements) {}

  void add(const std::string& consumer_tag, Subscription subscription);
  void remove(const std::string& consumer_tag) { subscriptions_.erase(consumer_tag); }
  // Returns null if there is none.
  const Subscription* find(std::string_view consumer_tag) const;

  // No further message is begun, because the client is disconnecting.
  void stop() { is_stopped_ = true; }
  // Called at the end of a turn. REQUIRES: the channel is open.
  void acknowledge_discarded();

 private:
  bool has_room() const override { return !is_stopped_ && context_.output.has_room(); }
  bool has_room_for_reply(std::size_t bytes) const override;
  bool can_queue_bodies() const override { return false; }
  bool is_stalled() const override { return context_.output.is_stalled(); }
  void deliver(const service::OutgoingMessage& outgoing) override;
  std::uint64_t written_bytes() const override;
  bool supports_cancel_notify() const override { return true; }
  void on_cancelled(const std::string& consumer_tag) override;

  ConnectionContext& context_;
  service::Channel& channel_;
  Acknowledgements& acknowledgements_;
  std::map<std::string, Subscription, std::less<>> subscriptions_;
  std::string scratch_;
  std::vector<DeliveryTag> discarded_;  // only those that need an explicit ack
  bool has_discarded_ = false;
  bool is_stopped_ = false;
};

}  // namespace warren::stomp
