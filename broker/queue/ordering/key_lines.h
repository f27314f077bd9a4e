// KeyLines: for each order key, the messages that the queue's cursor has passed, oldest first. Only
// the first of a line may be delivered. A key whose messages are all ahead of the cursor has no
// line, and costs the leader nothing. Owned by a KeyOrder; pure.
#pragma once

#include <boost/unordered/unordered_flat_map.hpp>
#include <boost/unordered/unordered_flat_set.hpp>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "broker/base/ids.h"
#include "broker/queue/index/message_list.h"
#include "broker/queue/index/small_fifo.h"
#include "broker/queue/order_key.h"

namespace warren::queue {

class KeyLines {
 public:
  bool empty() const { return lines_.empty(); }
  // True if a message may be waiting behind the first of its line.
  bool has_waiting() const { return waiting_ > 0; }

  // True if no message of the key precedes this one. REQUIRES: all earlier ones were added.
  bool is_first(OrderKey key, Ordinal ordinal) const {
    const auto line = lines_.find(key.value);
    return line == lines_.end() || line->second.first == ordinal;
  }
  // True if an earlier message of its key is known to have left in this term. No earlier leader can
  // have delivered it then.
  bool has_waited(Ordinal ordinal) const {
    const auto first = firsts_.find(ordinal.value);
    return first != firsts_.end() && first->second.has_waited;
  }

  // Returns true if the message is the first of its line. REQUIRES: ordinals rise.
  bool add(OrderKey key, Ordinal ordinal, const MessageList& messages);
  // The message has left `messages`. Returns the one that takes its place as the first of a line.
  // With `remembers`, has_waited() also holds for a successor that is added later.
  std::optional<Ordinal> remove(Ordinal ordinal, const MessageList& messages, bool remembers);
  // The same for all messages that have left, in no order.
  std::vector<Ordinal> remove_missing(const MessageList& messages);

 private:
  struct Line {
    Ordinal first;
    // A message that is removed while it waits stays here until it is at the front.
    SmallFifo<Ordinal> waiting;
  };
  struct First {
    OrderKey key;
    bool has_waited = false;
  };

  void skip_missing(Line& line, const MessageList& messages);

  boost::unordered_flat_map<std::uint64_t, Line> lines_;    // by key
  boost::unordered_flat_map<std::uint64_t, First> firsts_;  // by ordinal
  boost::unordered_flat_set<std::uint64_t> ended_;          // the remembered keys of ended lines
  std::size_t waiting_ = 0;                                 // in all lines
};

}  // namespace warren::queue
