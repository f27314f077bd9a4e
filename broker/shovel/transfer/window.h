// Window: the messages that are published but not yet acknowledged to the source, in order. A
// message is ackable once the destination has accepted it and all earlier ones. Pure: one thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <optional>
#include <vector>

#include "broker/shovel/message.h"

namespace warren::shovel {

class Window {
 public:
  void add(Message message, std::uint64_t sequence);
  // Adds a message that is not published, and only waits for its turn to be acknowledged.
  void skip(std::uint64_t tag);
  // With `multiple` it covers the sequence numbers from `first` on. A refused message keeps its
  // earlier token if `retry_token` is null.
  void confirm(std::uint64_t sequence, bool multiple, bool accepted, std::uint64_t first = 0,
               const std::shared_ptr<const std::string>& retry_token = nullptr);
  // Republishes the refused messages in order. `publish` returns the new sequence number, or
  // nothing to stop. REQUIRES: unconfirmed() == 0.
  void republish(const std::function<std::optional<std::uint64_t>(const Message&)>& publish);
  // Call when the channel is lost: marks every unconfirmed message as refused.
  void refuse_unconfirmed();
  // Visits the refused messages in order, and frees all but their tags.
  void give_up_refused(const std::function<void(const Message&)>& visit);
  void for_each_body(const std::function<void(Body&)>& visit);
  // Removes the first `count` messages and returns the last of them. REQUIRES: 0 < count <=
  // ackable().
  Message release(std::size_t count);

  // The delivery tags of the messages that were accepted, but are not ackable yet.
  std::vector<std::uint64_t> accepted_out_of_order() const;
  void for_each_accepted(const std::function<void(std::uint64_t tag)>& visit) const;
  // How many of the first `count` messages were published.
  std::size_t published_among(std::size_t count) const;
  std::size_t size() const { return entries_.size(); }
  std::size_t ackable() const { return ackable_; }
  std::size_t unconfirmed() const { return unconfirmed_; }
  std::size_t refused() const { return refused_; }
  std::size_t bytes() const { return bytes_; }  // of the bodies that it still holds

 private:
  enum class State : std::uint8_t { unconfirmed, accepted, refused, skipped };
  struct Entry {
    Message message;
    std::uint64_t sequence = 0;
    State state = State::unconfirmed;
  };

  void advance();

  std::deque<Entry> entries_;
  std::size_t ackable_ = 0, unconfirmed_ = 0, refused_ = 0, bytes_ = 0;
};

}  // namespace warren::shovel
