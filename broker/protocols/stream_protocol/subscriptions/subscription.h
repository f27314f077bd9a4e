// Subscription: sends one stream to a client, a chunk for each credit. A single active consumer
// does so only during its turns, each of which begins and ends with a ConsumerUpdate. Owned by the
// connection's SubscriptionHandler; lives on its reactor.
// docs/internals/decisions/0049-stored-offsets-and-consumer-groups.md.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "broker/inspect/log/log_rows.h"
#include "broker/protocols/stream_protocol/connection_context.h"
#include "broker/protocols/stream_protocol/subscriptions/chunk_sender.h"
#include "broker/service/log/group_membership.h"
#include "broker/service/log/offset_writer.h"
#include "broker/service/stats/channel_stats.h"
#include "broker/service/stats/subscription_counts.h"

namespace warren::stream_protocol {

class Subscription final : private service::GroupMembership::Listener {
 public:
  // The subscriptions of a connection share this, and it outlives them.
  struct Shared {
    ConnectionContext& connection;
    service::ConsumerChannel& channel;
    service::OffsetWriter& offsets;
    service::ChannelStats& stats;
    ChunkSender& sender;
    service::PageSlots& slots;
    std::function<void(std::uint8_t id)> destroy;
    // As find_start_offset(). The connection limits how many are under way.
    std::function<void(QueueId, OffsetSpec, Done<Ordinal>)> find_start;
    std::uint32_t last_correlation = 0;
    std::optional<std::string> failure{};  // the owner closes the connection for this reason
  };

  Subscription(Shared& shared, const Subscribe& request, const catalog::QueueInfo& stream,
               SubscriptionOptions options);
  ~Subscription() override;

  // Answers the Subscribe, now or later. If that is a refusal, it calls Shared::destroy later.
  void begin();
  // Sends the response to the Subscribe, unless that was done.
  void respond(Code code);
  // Returns false if it is a single active consumer that is not reading. It keeps the credit.
  bool add_credit(std::uint16_t credit);
  void on_consumer_update(const ConsumerUpdateResponse& response);
  // Writes some chunks, or begins to read them. Returns whether it has written any.
  // REQUIRES: the output has room.
  bool send_chunks(std::uint32_t page_bytes);
  void on_tick(BootTime now);
  void on_declared_dead();

  bool awaits_client() const { return update_ || (reader_ && credit_ == 0); }
  QueueId stream() const { return stream_; }
  const std::string& stream_name() const { return request_.stream; }
  const Properties& properties() const { return request_.properties; }
  inspect::LogSubscription describe(const metrics::Moments& moments) const;

 private:
  struct Update {
    std::uint32_t correlation = 0;
    BootTime deadline;
  };

  void on_joined(const Result<void>& result) override;
  void on_activated() override;
  void on_deactivated() override;
  void on_excluded(const Error& error) override;

  service::ReactorContext& context() const { return shared_.connection.client.context(); }
  void refuse(const Error& error);
  void send_update(bool is_active);
  void find_start(OffsetSpec start);
  void find_end(OffsetSpec start);
  void on_start_found(OffsetSpec start, const Result<Ordinal>& offset);
  void start_reading(Ordinal from);
  void on_read_error(const Error& error);

  Shared& shared_;
  const Subscribe request_;
  const QueueId stream_;
  const SubscriptionOptions options_;
  const bool is_compacted_;
  std::uint64_t credit_;
  bool has_responded_ = false;
  bool is_active_;
  bool has_logged_error_ = false;
  std::optional<Update> update_;           // that awaits its response
  std::optional<OffsetSpec> retry_start_;  // that the leader did not resolve
  std::uint64_t start_number_ = 0;         // rises when a search for the start is given up
  std::optional<Ordinal> follows_from_;    // as in service::LogRead
  std::unique_ptr<ChunkReader> reader_;
  std::unique_ptr<service::GroupMembership> membership_;
  metrics::Meter<inspect::LogFlow> flow_{metrics::Keep::minute};
  const service::SubscriptionCounts::Entry counted_;
  service::CallbackGuard guard_;
};

}  // namespace warren::stream_protocol
