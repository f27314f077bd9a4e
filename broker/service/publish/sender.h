// Sender: turns a routed message into commands and direct replies, and decides whether to confirm,
// nack or return it. Owned by the channel; lives on its reactor.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include "broker/service/call_sequencer.h"
#include "broker/service/client.h"
#include "broker/service/publish/confirm_tracker.h"
#include "broker/service/publish/content_block.h"
#include "broker/service/publish/destinations.h"
#include "broker/service/sinks.h"
#include "broker/service/storage_limit/storage_gate.h"

namespace warren::service {

class FailedQueues;
class SelectiveRetry;
class SequenceGuard;

// Builds the command without origin and queues. `upload` is the body's upload, or null.
queue::Publish command_of(const Message& message, const Destinations& to, const Upload* upload,
                          ContentBlock& block);

class Sender {
 public:
  Sender(Client& client, CallSequencer& sequencer, PublishSink& sink);
  ~Sender();

  // See SelectiveRetry. The result lives as long as the sender.
  SelectiveRetry& enable_selective_retry(bool is_trusted);
  // For a client that removes each original once it is confirmed. From now on, a message is not
  // confirmed while its queue's node is unreachable, and is nacked if its queue is gone. With
  // selective retries, that applies to every mandatory message.
  void confirm_only_stored() { confirms_only_stored_ = true; }
  // Where a routed message goes. The result is valid until the next call.
  const Destinations& select(PublishTag tag, const Destinations& routed) {
    return selective_retry_ ? select_for_retry(tag, routed) : routed;
  }

  SequenceGuard& sequence_guard();  // created on first use
  void on_session_lost();

  // Sends one command per group, which lists the message's target queues in that group.
  void send(const Message& message, PublishTag tag, const Destinations& to, const Upload* upload);
  // REQUIRES: `piece` has an owner.
  void send_piece(Upload& upload, Bytes piece);
  // Calls `each` once per reply address, with whether the reply was taken.
  void send_replies(const Destinations& to, const queue::Content& content, bool mandatory,
                    const std::function<void(bool)>& each);
  void give_back(const queue::Content& content, std::span<const Bytes> pieces);
  // Answers a publish that a NamedTransaction has taken over.
  void confirm_kept(PublishTag tag, const Destinations& to) {
    count(tag, to.found ? ConfirmTracker::Vote::yes : ConfirmTracker::Vote::gone);
  }
  // Nacks a publish that could not be routed in time.
  void refuse(PublishTag tag) { count(tag, ConfirmTracker::Vote::unknown); }
  // Returns false if the client cannot be told without closing the channel.
  bool refuse_over_limit(PublishTag tag);
  StorageGate& storage_gate() { return storage_gate_; }

  // Whether the channel has published to a queue without asking for a confirm.
  bool has_unconfirmed() const { return has_unconfirmed_; }

  // `number` is that of the command's origin.
  void on_published(std::uint64_t number, const queue::Outcome& outcome);
  void on_part_decided(std::uint64_t bytes);
  void rest();
  void close() { on_part_decided(uploading_bytes_); }

 private:
  void count(PublishTag tag, ConfirmTracker::Vote vote);
  // For a channel with selective retries, whose publishes a stalled group refuses.
  void send_retriable(queue::Publish command, PublishTag tag, const Destinations& to,
                      const Upload* upload);
  const Destinations& select_for_retry(PublishTag tag, const Destinations& routed);
  // For a sink that wants to know the failed queues.
  void send_tracked(queue::Publish command, PublishTag tag, const Destinations& to);

  Client& client_;
  CallSequencer& sequencer_;
  PublishSink& sink_;
  ConfirmTracker confirm_tracker_;
  StorageGate storage_gate_;
  std::unique_ptr<SelectiveRetry> selective_retry_;
  std::unique_ptr<FailedQueues> failed_queues_;
  std::unique_ptr<SequenceGuard> sequence_guard_;
  std::uint64_t uploading_bytes_ = 0;
  bool has_unconfirmed_ = false;
  bool confirms_only_stored_ = false;
};

}  // namespace warren::service
