// ChunkSender: writes one connection's Deliver frames. A large body is fetched part by part as the
// socket takes it, under a hold against retention. Its frame is completed even if its subscription
// ends. Owned by the connection's SubscriptionHandler; lives on its reactor.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>

#include "broker/protocols/stream_protocol/connection_context.h"
#include "broker/protocols/stream_protocol/subscriptions/chunk_reader.h"
#include "broker/service/log/large_rows/row_hold.h"

namespace warren::stream_protocol {

class ChunkSender {
 public:
  explicit ChunkSender(ConnectionContext& connection);

  // REQUIRES: the output has room, which it lacks until the previous frame is complete.
  void send(std::uint8_t subscription, QueueId stream, Chunk chunk);
  // Continues an incomplete frame. Returns false if it can never be completed.
  bool go_on();
  // Allows a fetch that has failed to be repeated.
  void on_tick() {
    if (fetch_ == Fetch::failed) fetch_ = Fetch::none;
  }
  bool is_done() const { return !incomplete_; }

 private:
  enum class Fetch : std::uint8_t { none, pending, failed, gone };

  void fetch(const ChunkPiece& piece);
  void on_part(const Result<std::optional<queue::Content>>& part);

  ConnectionContext& connection_;
  service::ReactorContext& context_;
  std::optional<Chunk> incomplete_;
  std::size_t next_piece_ = 0;
  Fetch fetch_ = Fetch::none;
  std::optional<service::RowHold> hold_;
  service::Charge fetched_;
  service::CallbackGuard guard_;
};

}  // namespace warren::stream_protocol
