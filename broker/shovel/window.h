// Window: the messages that were published and are not yet acknowledged to their source, in order.
// It decides which of them may be: those before the first without a confirm. Pure: one thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <vector>

#include "broker/shovel/message.h"

namespace warren::shovel {

class Window {
 public:
  void add(Message message, std::uint64_t sequence);
  void confirm(std::uint64_t sequence, bool multiple, bool taken);
  // Publishes the refused ones again; `publish` returns the new sequence.
  void repeat(const std::function<std::uint64_t(const Message&)>& publish);
  // Drops so many from the front and returns the last. REQUIRES: 0 < count <= safe().
  Message release(std::size_t count);

  // The tags of those that were confirmed behind one that was not.
  std::vector<std::uint64_t> overtakers() const;
  std::size_t size() const { return flights_.size(); }
  std::size_t safe() const { return safe_; }
  std::size_t unanswered() const { return unanswered_; }
  std::size_t refused() const { return refused_; }
  std::size_t octets() const { return octets_; }  // of the bodies that it still needs

 private:
  enum class State : std::uint8_t { unanswered, taken, refused };
  struct Flight {
    Message message;
    std::uint64_t sequence = 0;
    State state = State::unanswered;
  };

  std::deque<Flight> flights_;
  std::size_t safe_ = 0, unanswered_ = 0, refused_ = 0, octets_ = 0;
};

}  // namespace warren::shovel
