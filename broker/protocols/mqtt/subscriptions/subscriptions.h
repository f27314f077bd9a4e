// Subscriptions: the receiving side of an MQTT connection. It orders the steps of a SUBSCRIBE:
// bindings, consumers, SUBACK, retained messages, and only then live messages again. Owned by the
// connection; lives on its reactor. docs/internals/decisions/0030-mqtt-subscriptions.md.
#pragma once

#include <memory>
#include <span>

#include "broker/protocols/mqtt/subscriptions/queue_reader.h"
#include "broker/protocols/mqtt/subscriptions/retained_replay.h"
#include "broker/protocols/mqtt/subscriptions/subscription_change.h"

namespace warren::mqtt {

class Subscriptions final : private service::ChannelSink, private service::PublishSink {
 public:
  // REQUIRES: the MQTT session is open.
  explicit Subscriptions(ConnectionContext& context);

  // Continues a present session. Call it before any packet is passed.
  void resume();
  // Returns true if a packet of this type must be offered again once blocks_input() is false.
  bool holds_back(PacketType type);
  bool blocks_input() const { return waiting_.is_full() || (is_holding_back_ && is_busy()); }
  // The next three functions REQUIRE: the packet is not held back.
  void subscribe(const Subscribe& packet);
  void unsubscribe(const Unsubscribe& packet) { waiting_.add(packet); }
  void on_ack(const Ack& ack) { in_flight_.on_ack(ack); }
  // Begins the next batch of SUBSCRIBEs and UNSUBSCRIBEs, unless one is in progress.
  void begin_waiting();
  // For a connection that is ending. Returns true once it may be closed.
  bool finish();

  // Continues the work that has waited. Call it at the end of each turn and after each write.
  void flush();
  // Returns false if the bytes must be written to the client.
  bool on_body(const Bytes& bytes, bool last) { return reader_.on_body(bytes, last); }
  void rest();
  // Unacknowledged messages return to their queues.
  void close();
  void describe(const service::ListingRequest& request,
                service::ClientDescription& description) const;

 private:
  bool is_changing() const { return is_loading_ || change_ != nullptr || reader_.needs_update(); }
  bool is_busy() const { return is_changing() || !waiting_.empty(); }
  void load();
  void begin_change();
  bool finish_change();
  bool may_replay();

  void on_refused(const Error& error, Cause cause) override;
  void on_ready() override {}
  void on_published(service::PublishTag, service::PublishResult) override {}
  void on_returned(const queue::Content&, std::span<const Bytes>) override {}

  ConnectionContext& context_;
  SubscriptionTable table_;
  PublishWriter writer_;
  InFlight in_flight_;
  QueueReader reader_;
  service::Channel channel_;
  WaitingRequests waiting_;
  std::unique_ptr<SubscriptionChange> change_;
  std::unique_ptr<RetainedReplay> replay_;
  bool is_loading_ = false, is_holding_back_ = false;
  service::CallbackGuard guard_;
};

}  // namespace warren::mqtt
