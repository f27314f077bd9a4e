// DeliveryMover: moves a channel's unacknowledged deliveries to another queue. Each batch is one
// transaction, so a message is always in exactly one of the two queues. It checks no permissions.
// Must be destroyed before the channel is closed; lives on its reactor.
#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include "broker/service/channel.h"

namespace warren::service {

class DeliveryMover {
 public:
  // `on_commit` is called for each batch.
  DeliveryMover(Client& client, Channel& channel, const catalog::QueueInfo& target,
                OnCommit on_commit);
  ~DeliveryMover();

  bool has_room() const;
  // The copy names `exchange` as its exchange. A body in parts must follow through add_body().
  // REQUIRES: has_room().
  void add(const OutgoingMessage& outgoing, std::string_view exchange);
  void add_body(const Bytes& bytes, bool last);
  bool has_batch() const { return batch_ != nullptr; }
  // Begins to commit the batch, unless a body is incomplete. Returns how many messages that moves.
  std::size_t flush();

 private:
  struct LargeMessage {
    queue::Content end;  // the properties and the last bytes of the body
    Upload upload;
  };

  Client& client_;
  Channel& channel_;
  const OnCommit on_commit_;
  Destinations target_;
  std::shared_ptr<NamedTransaction> batch_;
  std::size_t batch_bytes_ = 0, batch_messages_ = 0;
  std::optional<LargeMessage> large_;
  bool is_committing_ = false;
  CallbackGuard guard_;
};

}  // namespace warren::service
