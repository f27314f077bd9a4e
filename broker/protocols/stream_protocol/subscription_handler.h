// SubscriptionHandler: the part of a connection that serves subscriptions and stored offsets. It
// writes its responses and chunks to the context's Output. Owned by the connection; lives on its
// reactor.
#pragma once

#include <memory>
#include <string_view>

#include "broker/protocols/stream_protocol/connection_context.h"
#include "broker/service/client_description.h"

namespace warren::stream_protocol {

class SubscriptionHandler {
 public:
  virtual ~SubscriptionHandler() = default;

  // For these four, the connection has checked the user's permission, and has found the stream.
  // `stream` is valid during the call.
  virtual void subscribe(const Subscribe& request, const catalog::QueueInfo& stream) = 0;
  virtual void store_offset(const StoreOffset& request, const catalog::QueueInfo& stream) = 0;
  virtual void query_offset(const QueryOffset& request, const catalog::QueueInfo& stream) = 0;
  virtual void resolve_offset(const ResolveOffsetSpec& request,
                              const catalog::QueueInfo& stream) = 0;
  virtual void unsubscribe(const Unsubscribe& request) = 0;
  virtual void add_credit(const Credit& request) = 0;
  virtual void on_consumer_update(const ConsumerUpdateResponse& response) = 0;

  // True if a subscription cannot continue without a frame from the client.
  virtual bool awaits_client() const = 0;
  // While true, the connection passes on no further frame. It asks again at the end of each turn
  // in which the client's WorkBudget was touched, which every frame of output does.
  virtual bool is_busy() const = 0;
  // Called at the end of each such turn, and after each write: the output may have room again.
  virtual void go_on() = 0;
  // Called periodically. It reports deleted and unreadable streams to the context.
  virtual void on_tick(BootTime now) = 0;
  // Removes the stream's subscriptions without a frame. Returns whether there were any.
  virtual bool remove_stream(std::string_view stream) = 0;

  // The connection is ending: all subscriptions stop. This may be called more than once.
  virtual void close() = 0;
  // After close(): whether all stored offsets have an outcome, and the last chunk is complete.
  // A client's Close waits for that.
  virtual bool is_done() const = 0;

  virtual void describe(const service::ListingRequest& request,
                        service::ClientDescription& description) const = 0;
};

// Defined in subscriptions/. The client has entered its vhost, and `context` outlives the result.
std::unique_ptr<SubscriptionHandler> make_subscription_handler(ConnectionContext& context);

}  // namespace warren::stream_protocol
