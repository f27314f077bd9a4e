// BatchSender: turns batches into commands for one stream's group, and their outcomes into offsets
// or errors. A stream stays in its group. Owned by a LogWriter; lives on its client's reactor.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "broker/service/callback_guard.h"
#include "broker/service/client.h"
#include "broker/service/log/frame_builder.h"
#include "broker/service/log/log_writer.h"
#include "broker/service/storage_limit/storage_gate.h"

namespace warren::service {

// 406: the cluster is below catalog::log_engine_level.
Error batches_need_upgrade();

class BatchSender final : private GroupSink {
 public:
  class Sink {
   public:
    virtual ~Sink() = default;
    // Once for each publish, with the number that it was sent with. It may destroy the sender.
    virtual void on_decided(std::uint64_t number, const Result<WrittenAt>& result) = 0;
  };

  BatchSender(Client& client, const catalog::QueueInfo& stream, Sink& sink);
  ~BatchSender() override;

  // Both return how many publishes they have sent.
  std::size_t send(std::uint64_t number, const BuiltBatch& batch);
  // For a compacted stream. `messages` are the batch's records.
  std::size_t send_converted(std::uint64_t number, const BuiltBatch& batch,
                             std::span<const queue::Content> messages);

  GroupId group() const { return to_.groups.front().group; }
  StorageGate& storage_gate() { return storage_gate_; }

 private:
  // The lowest bits of Origin::tag. The others have the caller's number, or the size of a part.
  enum class Kind : std::uint8_t { batch, message, part };

  queue::Origin origin(Kind kind, std::uint64_t number) const;
  // Sends the start of a large body ahead, and returns the command with its end.
  queue::Publish publish_of(queue::Origin origin, queue::Content content, std::uint32_t records);
  Error error_of(queue::Outcome outcome) const;
  void on_outcomes(std::span<const queue::CommandOutcome> outcomes) override;

  Client& client_;
  Sink& sink_;
  const std::string name_;
  const std::uint64_t key_;
  Destinations to_;
  StorageGate storage_gate_;
  std::uint32_t last_upload_ = 0;
  std::int64_t uploading_bytes_ = 0;
  CallbackGuard guard_;
};

}  // namespace warren::service
