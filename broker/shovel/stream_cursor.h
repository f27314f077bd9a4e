// StreamCursor: advances a shovel's StreamPosition as the destination confirms records, and decides
// where the next consumer starts. Acknowledgements remove nothing from a stream, so the source does
// not know that. It does nothing if the source is a queue. Owned by a Shovel. One thread.
#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>

#include "broker/shovel/definition.h"
#include "broker/shovel/stream_position.h"
#include "broker/shovel/transfer_engine.h"

namespace warren::shovel {

class StreamCursor {
 public:
  // `definition` and `engine` outlive this. `position` is not changed once the engine has stopped.
  // `label` names the shovel in the log.
  StreamCursor(const Definition& definition, TransferEngine& engine,
               std::shared_ptr<StreamPosition> position, std::string label);

  // Checks the position against the source, after each connect. AMQP does not tell a queue's type,
  // so `is_stream` may be unknown.
  asio::awaitable<Outcome<>> open(std::string queue, std::optional<bool> is_stream);
  const amqp::FieldTable& consumer_arguments() const { return arguments_; }
  // The number of messages that `src-delete-after` still allows at this position.
  std::optional<std::uint64_t> remaining() const;
  std::optional<std::uint64_t> confirmed_offset() const;
  // Known from the first message at the latest.
  std::optional<bool> is_stream() const { return is_stream_; }

  bool has_position() const { return !position_->source.empty(); }
  // Call after a failed transfer. Returns true if the source has refused the start time because it
  // is not a stream. Repeat the transfer then, with the new consumer_arguments().
  bool withdraw_start_after(const std::string& error);
  void on_published(const Message& message);
  // The oldest `count` published messages are confirmed.
  void on_confirmed(std::uint64_t count, std::optional<std::uint64_t> remaining);

 private:
  asio::awaitable<Outcome<>> verify(std::string queue);
  void compare(const std::optional<StreamPosition::Record>& found);
  amqp::FieldValue start() const;

  const Definition& definition_;
  TransferEngine& engine_;
  const std::shared_ptr<StreamPosition> position_;
  const std::string label_;
  const std::string limit_;  // as in StreamPosition
  std::string source_;       // as in StreamPosition
  amqp::FieldTable arguments_;
  std::optional<bool> is_stream_;
  std::deque<StreamPosition::Record> published_;  // at most one window
};

}  // namespace warren::shovel
