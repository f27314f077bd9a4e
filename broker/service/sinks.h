// The sinks: all that the service tells a protocol, or asks of it. A sink may call the service back
// and close what calls it. It destroys a Client or a Conversation only outside of these calls.
// Implemented by each protocol; the client's reactor.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include "broker/base/bytes.h"
#include "broker/base/clock.h"
#include "broker/base/ids.h"
#include "broker/base/result.h"
#include "broker/queue/delivery.h"
#include "broker/service/message.h"

namespace warren::service {

class ClientSink {
 public:
  virtual ~ClientSink() = default;
  // The client must go: the node stops, or its vhost, user or exclusive queues are gone.
  virtual void on_ended(const Error& why) = 0;
  virtual void on_tick(BootTime now) = 0;
  // The turn's commands have gone to their groups. The time to write, and to see whether reading
  // may go on.
  virtual void on_turn_end() = 0;
  // Is there room for more of the large bodies that are being sent?
  virtual bool wants_parts() const = 0;
  // The next octets of the oldest large body of that conversation.
  virtual void on_body(ChannelNumber conversation, const Bytes& octets, bool last) = 0;
};

class ConversationSink {
 public:
  enum class Cause : std::uint8_t {
    call,     // the one that waited for the cluster
    publish,  // one that waited for a route
    consumer  // it held a message for too long
  };
  virtual ~ConversationSink() = default;
  // The protocol closes the conversation, or the client, as the error's scope says.
  virtual void on_refused(const Error& error, Cause cause) = 0;
  // Some waiting has ended: is_busy() or is_done() may say something new.
  virtual void on_ready() = 0;
};

class PublishSink {
 public:
  virtual ~PublishSink() = default;
  // Once for each publish that has a tag, in any order.
  virtual void on_published(PublishTag tag, bool accepted) = 0;
  // A mandatory message reached nobody. Its body begins with `pieces`. Before its on_published().
  virtual void on_returned(const queue::Content& content, std::span<const Bytes> pieces) = 0;
};

// A message for a program. The views live as long as the call.
struct Handout {
  const queue::Delivery& delivery;  // with parts: all of its body follows by ClientSink::on_body
  std::string_view properties;      // as the program is to see them
  DeliveryTag tag;
  std::string_view consumer;                // its tag
  std::optional<std::uint64_t> ready_left;  // of a get, which has no consumer
};

class DeliverySink {
 public:
  virtual ~DeliverySink() = default;
  // False: deliveries wait for the next Client::on_sent(), and direct replies are dropped.
  virtual bool has_room() const = 0;
  virtual void deliver(const Handout& handout) = 0;
  // Octets ever written for this client, sent or not: what Client::on_sent() counts.
  virtual std::uint64_t written_octets() const = 0;
  // False: the program would not notice on_cancelled(), so a late ack costs it the conversation.
  virtual bool hears_cancels() const = 0;
  virtual void on_cancelled(const std::string& consumer) = 0;
};

}  // namespace warren::service
