// Session: the state of an open connection. It decodes each frame, waits for the user's authorizer
// if necessary, and passes the command to the part that serves it. Owned by the connection; lives
// on its reactor.
#pragma once

#include <cstdint>
#include <memory>
#include <set>
#include <string>

#include "broker/protocols/stream_protocol/publishers.h"
#include "broker/protocols/stream_protocol/stream_admin.h"
#include "broker/protocols/stream_protocol/stream_queries.h"
#include "broker/protocols/stream_protocol/subscription_handler.h"

namespace warren::stream_protocol {

class Session {
 public:
  enum class Verdict : std::uint8_t {
    taken,
    postponed,  // pass the same frame again once the session is not busy
    malformed   // or unknown
  };

  explicit Session(ConnectionContext& context);

  // Call end_input() after the frames of a turn. REQUIRES: !is_busy().
  Verdict on_frame(const Frame& frame);
  void end_input() { publishers_.flush(); }
  bool is_busy() const;

  // As ConnectionContext::drop_stream.
  void drop_stream(const std::string& stream);
  // Called at the end of each turn, and after each write.
  void go_on();
  void on_tick(BootTime now);

  // The client is leaving. Deliveries stop, and its other requests complete.
  void finish() { subscriptions_->close(); }
  bool is_done() const;
  // Nothing more is written to the client.
  void abort();

  void describe(const service::ListingRequest& listing,
                service::ClientDescription& description) const;

 private:
  // `serve` checks permissions before it changes anything.
  template <typename Command, typename Serve>
  Verdict dispatch(const Frame& frame, Serve serve);
  template <typename Command>
  void refuse(const Command& command, const Error& error);
  bool is_full() const;
  bool may_refuse_publishes() const;
  bool refuses_publishes() const { return has_stalled_too_long_ && may_refuse_publishes(); }
  void check_stall(BootTime now);
  Verdict on_request(const Frame& frame);
  void exchange_versions(const ExchangeCommandVersions& command);

  ConnectionContext& context_;
  Publishers publishers_;
  StreamAdmin admin_;
  StreamQueries queries_;
  const std::unique_ptr<SubscriptionHandler> subscriptions_;
  std::set<std::string> dropped_;   // streams of which the client has not been told
  BootTime stalled_since_ = never;  // a subscription waits for a frame that an alarm holds up
  bool has_stalled_too_long_ = false;
  bool awaits_authorizer_ = false;
  bool has_refused_offset_ = false;
  service::CallbackGuard guard_;
};

}  // namespace warren::stream_protocol
