// SequenceGuard: remembers the numbered messages of one channel that may not have reached their
// queues. Once these are lost, no higher number may be sent before them, because a queue would then
// confirm their retries as duplicates. Owned by the Sender; pure.
// docs/internals/decisions/0016-numbers-and-keys.md.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <string_view>
#include <tuple>

#include "broker/base/fifo.h"
#include "broker/base/result.h"
#include "broker/queue/state/publisher_book.h"
#include "broker/service/message.h"

namespace warren::service {

class SequenceGuard {
 public:
  // With more messages in doubt, a loss refuses every number.
  static constexpr std::size_t max_in_doubt = 1024;

  struct Numbered {
    queue::PublisherSequence sequence;
    std::string_view exchange, routing_key;  // a publisher may count for each queue separately
  };
  static Error refusal();

  // Whether the channel's client forwards messages, whose numbers are only data. `find` is called
  // once.
  bool is_exempt(const auto& find) {
    if (!is_exempt_) is_exempt_ = find();
    return *is_exempt_;
  }

  // Call it before the message is sent. Error: 541, a lower number is lost. REQUIRES: tags rise, or
  // are 0.
  Result<void> admit(const Numbered& message, PublishTag tag);
  // The message is nacked, but is still on its way.
  void on_timed_out(const Numbered& message) { doubt(number_of(message)); }
  // The same for an admitted message. These three ignore other tags.
  void on_timed_out(PublishTag tag);
  void on_session_lost(PublishTag tag) {
    if (find(tag) != nullptr) on_session_lost();
  }
  void on_answered(PublishTag tag);
  // Whatever was on its way may be lost.
  void on_session_lost();

 private:
  // The publisher's hash, the sequence, and the destination's hash.
  using Number = std::tuple<std::size_t, std::uint64_t, std::size_t>;
  struct Sent {
    PublishTag tag = 0;
    Number number;
    bool is_answered = false;
  };

  static Number number_of(const Numbered& message);
  Sent* find(PublishTag tag);
  void doubt(Number number);

  Fifo<Sent> sent_;  // by tag
  std::set<Number> in_doubt_, lost_;
  std::optional<bool> is_exempt_;
  bool doubts_all_ = false, has_lost_all_ = false;
};

}  // namespace warren::service
