// Publishing: the messages that one client sends. It decides when a PUBLISH is taken from the
// input, passes it to the service, and acknowledges it. Created by the connection on first use;
// lives on its reactor. Source: MQTT 5.0 §3.3, §4.3, §4.9.
#pragma once

#include <cstddef>
#include <memory>
#include <span>
#include <string>
#include <string_view>

#include "broker/protocols/common/unused_delivery_sink.h"
#include "broker/protocols/mqtt/codec/decode.h"
#include "broker/protocols/mqtt/codec/publish_converter.h"
#include "broker/protocols/mqtt/connection_context.h"
#include "broker/protocols/mqtt/inbound_aliases.h"
#include "broker/protocols/mqtt/pending_pubacks.h"
#include "broker/protocols/mqtt/session/qos2_publisher.h"
#include "broker/protocols/mqtt/subscribe_barrier.h"
#include "broker/runtime/timer.h"
#include "broker/service/channel.h"

namespace warren::mqtt {

class Publishing final : private service::ChannelSink,
                         private service::PublishSink,
                         private protocols::UnusedDeliverySink {
 public:
  explicit Publishing(ConnectionContext& context);

  // If true, no input may be processed.
  bool is_busy() const;
  // Returns the bytes that it has taken. 0: the client must wait, and the packet be offered again.
  // REQUIRES: has_publish_head().
  Decoded<std::size_t> on_publish(const Packet& packet);
  // True if the next input belongs to the payload of the last PUBLISH.
  bool expects_payload() const { return partial_ != nullptr; }
  // Returns the bytes that it has taken.
  std::size_t on_payload(std::string_view input);
  // Returns true, and is busy, while later work could overtake an earlier publish.
  bool wait_for_earlier_publishes();
  bool awaits_subscribe() const { return barrier_.is_waiting(); }
  void disable_subscribe_barrier() { barrier_.disable(); }

  void on_qos2_result(PacketId id, service::PublishResult result);
  void on_pubrel(PacketId id);

  // Begins to close once all complete messages are routed. Returns true once they are committed.
  bool finish();
  void close();
  // Frees buffers. Called when the connection is idle.
  void rest();
  void describe(const service::ListingRequest& request,
                service::ClientDescription& description) const;

 private:
  enum class Action : std::uint8_t { publish, discard, wait };
  // A message whose payload is taken from the input in several steps.
  struct Partial {
    std::size_t missing_bytes = 0;
    bool is_discarded = false;
    Qos qos = 0;
    PacketId packet_id = 0;
    service::Message message;  // points into converter_ and routing_key_
    std::string piece;
  };

  Qos2Publisher& qos2();
  bool may_be_overtaken() const;
  Action admit(const Publish& publish, std::size_t complete_bytes);
  Action discard(const Publish& publish, ReasonCode reason);
  void begin_partial(const Publish& publish, const service::Message& message);
  void send(const service::Message& message, Qos qos, PacketId id, bool is_whole);
  void check(const Result<void>& result) const;
  void acknowledge(const Ack& ack);
  void disconnect_when_there_is_room();
  void resolve(service::PublishTag tag, ReasonCode reason);

  void on_published(service::PublishTag tag, service::PublishResult result) override;
  void on_returned(const queue::Content&, std::span<const Bytes>) override {}
  void on_refused(const Error& error, Cause) override;
  void on_ready() override { context_.client.work_budget().touch(); }

  ConnectionContext& context_;
  service::Channel channel_;
  InboundAliases aliases_;
  SubscribeBarrier barrier_;
  std::unique_ptr<PublishConverter> converter_;
  std::string routing_key_;
  PendingPubacks pubacks_;
  std::unique_ptr<Qos2Publisher> qos2_;
  std::unique_ptr<Partial> partial_;
  std::unique_ptr<runtime::Timer> room_check_;  // runs once a refusal could not be reported
  std::size_t unreleased_ = 0;  // QoS 2 publishes on this connection that have had no PUBREL
  bool awaits_earlier_ = false, awaits_authorizer_ = false, is_committed_ = false;
  service::CallbackGuard guard_;
};

}  // namespace warren::mqtt
