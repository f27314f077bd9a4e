// The sinks: the callbacks from the service to a protocol. A sink may call back into the service
// and close its caller, but must not destroy a Client or a Channel inside these calls. Implemented
// by each protocol; called on the client's reactor.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>
#include "broker/base/bytes.h"
#include "broker/base/clock.h"
#include "broker/base/ids.h"
#include "broker/base/result.h"
#include "broker/queue/delivery.h"
#include "broker/service/message.h"

namespace warren::service {

struct ClientDescription;
struct ListingRequest;

class ClientSink {
 public:
  virtual ~ClientSink() = default;
  // The client must disconnect: the node is stopping, its vhost, user or exclusive queues are gone,
  // or a close was not committed.
  virtual void on_ended(const Error& why) = 0;
  virtual void on_tick(BootTime now) = 0;
  // Asked after each tick. If true, the next tick may come a second later, which saves CPU on a
  // node with many idle clients.
  virtual bool may_skip_ticks() const { return false; }
  // The turn's commands have been submitted. The protocol should now write its output and check
  // whether reading may resume.
  virtual void on_turn_end() = 0;
  // Is there room for more of the large bodies that are being sent?
  virtual bool wants_parts() const = 0;
  // The bytes of a body that may be written now. Limited only while the node is short of memory for
  // output: then it is about what the socket takes at once.
  static constexpr std::size_t unlimited = SIZE_MAX;
  virtual std::size_t body_room() const { return unlimited; }
  // Passes the next bytes of the channel's oldest large body.
  virtual void on_body(ChannelNumber channel, const Bytes& bytes, bool last) = 0;
  // Adds the protocol's fields and its channels to a listing. The name, the user and the vhost are
  // already set. Never called for an internal client.
  virtual void describe(const ListingRequest&, ClientDescription&) const {}
  // The memory of the connection's input and output, in this process and in the kernel.
  virtual std::size_t buffered_bytes() { return 0; }
  virtual std::size_t kernel_bytes() { return 0; }
  // Ends the connection, because the node needs its memory.
  virtual void evict(const Error& why) { on_ended(why); }
};

class ChannelSink {
 public:
  enum class Cause : std::uint8_t {
    call,     // the call that waited for the cluster
    publish,  // a publish that waited for a route
    consumer  // a consumer held a message for too long, or has lost a permission
  };
  virtual ~ChannelSink() = default;
  // The protocol closes the channel, or the client, as the error's scope says.
  virtual void on_refused(const Error& error, Cause cause) = 0;
  // A wait has ended, so is_busy() or is_done() may have changed.
  virtual void on_ready() = 0;
};

class PublishSink {
 public:
  virtual ~PublishSink() = default;
  // Once for each publish that has a tag, in any order.
  virtual void on_published(PublishTag tag, PublishResult result) = 0;
  // A mandatory message was unroutable. Its body begins with `pieces`. Called before the message's
  // on_published().
  virtual void on_returned(const queue::Content& content, std::span<const Bytes> pieces) = 0;
  // A publish without a tag was refused by the vhost's storage limit. Returns false if the protocol
  // cannot tell its client. The publish then fails with error 311.
  virtual bool report_over_limit() { return false; }
  // If true, on_queue_failed() precedes a result of `refused` or `unknown` that a known queue has
  // caused. It may be called for several queues. The value must not change.
  virtual bool wants_failed_queues() const { return false; }
  virtual void on_queue_failed(PublishTag /*tag*/, QueueId /*queue*/, PublishResult /*result*/) {}
};

// A message to be sent to a client. The views are valid during the call.
struct OutgoingMessage {
  const queue::Delivery& delivery;  // with parts: all of its body follows by ClientSink::on_body
  std::string_view properties;      // as the client should see them
  DeliveryTag tag;
  std::string_view consumer;                // its tag
  std::optional<std::uint64_t> ready_left;  // set for a get, which has no consumer
};

class DeliverySink {
 public:
  virtual ~DeliverySink() = default;
  // False: deliveries wait for the next Client::on_sent().
  virtual bool has_room() const = 0;
  // Asked right before deliver(). If false, this delivery and those behind it wait, and has_room()
  // must be false until the protocol calls Channel::go_on().
  virtual bool accepts(const queue::Delivery&) { return true; }
  // False: the reply waits at its replier, or is dropped if the client is stalled.
  virtual bool has_room_for_reply(std::size_t /*bytes*/) const { return has_room(); }
  // A stream's large message is delivered as soon as its BodyHold is granted, even during another
  // large body. If the sink cannot take that, all other deliveries wait for the hold.
  virtual bool can_queue_bodies() const { return true; }
  // The client has taken none of its output for Settings::stall_timeout.
  virtual bool is_stalled() const { return false; }
  virtual void deliver(const OutgoingMessage& outgoing) = 0;
  // Bytes ever written for this client, sent or not: what Client::on_sent() counts.
  virtual std::uint64_t written_bytes() const = 0;
  // False if the client would not notice on_cancelled(). A late ack or a lost permission then
  // closes its channel.
  virtual bool supports_cancel_notify() const = 0;
  virtual void on_cancelled(const std::string& consumer) = 0;
  // Precedes on_cancelled() if the cause is a late ack or a lost permission, and not the queue.
  virtual void on_withdrawn() {}
  // These deliveries were requeued because their acks are late. If that also ends their consumer,
  // on_withdrawn() follows.
  virtual void on_timed_out(std::span<const DeliveryTag> /*tags*/) {}

  // For a protocol that binds its consumers' queues without Topology. The read permissions for
  // these are checked together with those of the consumers.
  struct BindingSource {
    std::string exchange, routing_key;
  };
  virtual std::vector<BindingSource> sources() const { return {}; }
  virtual void on_source_revoked(const Error& /*why*/) {}
};

}  // namespace warren::service
