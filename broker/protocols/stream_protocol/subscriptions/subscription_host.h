// SubscriptionHost: what Subscriptions need from their connection. Its functions may close the
// connection, but must not destroy the Subscriptions. Called on the connection's reactor.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

#include "broker/amqp_codec/output_buffer.h"
#include "broker/base/clock.h"
#include "broker/base/error.h"
#include "broker/base/ids.h"

namespace warren::stream_protocol {

struct SubscriptionLimits {
  // A client that has not answered a ConsumerUpdate within this time is disconnected.
  Milliseconds request_timeout{60'000};
};

class SubscriptionHost {
 public:
  virtual ~SubscriptionHost() = default;

  // Only whole frames are appended to it.
  virtual amqp::OutputBuffer& subscription_output() = 0;
  // As BoundedOutput::has_room_behind(0).
  virtual bool has_room_for_chunk() const = 0;
  // As BoundedOutput::should_copy().
  virtual bool should_copy_chunk(std::size_t bytes) const = 0;
  // The negotiated limit for a frame, or 0 if there is none.
  virtual std::uint32_t max_frame_bytes() const = 0;
  // Frames were appended, and must be written. With `has_chunks`, call
  // BoundedOutput::mark_delivered() first. It may be called outside a turn of the client.
  virtual void on_subscription_output(bool has_chunks) = 0;

  // Subscriptions::is_busy() or is_done() may have changed.
  virtual void on_subscriptions_ready() = 0;
  // The stream was deleted, or the user may no longer read it, and its subscriptions have ended.
  // The host drops its publishers too, and sends one MetadataUpdate.
  virtual void on_stream_lost(QueueId stream, std::string_view name) = 0;
  // The connection must be closed.
  virtual void on_subscription_failed(const Error& error) = 0;
};

}  // namespace warren::stream_protocol
