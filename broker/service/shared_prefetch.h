// SharedPrefetch: divides a conversation's limit (basic.qos with global=true) among its consumers:
// each has a window, what its queue may hand it, and windows move to where messages are. Whoever
// has none to give keeps a window of one, to find out; so a delivery may come that is one too many,
// and the conversation gives it back. Owned by the conversation; pure: its reactor.
// docs/decisions/0013-shared-prefetch.md.
#pragma once

#include <cstdint>
#include <map>
#include <vector>

#include "broker/base/ids.h"
#include "broker/service/fifo.h"

namespace warren::service {

class SharedPrefetch {
 public:
  struct Change {
    ConsumerNumber consumer;
    std::uint32_t window = 0;  // messages that it may hold; 0: it is handed nothing more for now
  };

  std::uint32_t limit() const { return limit_; }  // 0: none, and nothing is counted
  bool full() const { return limit_ > 0 && held_ >= limit_; }

  // Another one; 0 forgets all consumers. Call spread() after.
  void set_limit(std::uint32_t limit);
  // Divides anew.
  void spread();

  // --- REQUIRES a limit. `own`: the consumer's own prefetch, or 0.
  // With what window a consumer should begin.
  std::uint32_t first_window(std::uint32_t own) const;
  void add(ConsumerNumber consumer, std::uint32_t own, std::uint32_t window);

  // --- Without a limit these do nothing. Of a consumer that is gone, what it holds counts still.
  void remove(ConsumerNumber consumer);
  void took(ConsumerNumber consumer);
  void settled(ConsumerNumber consumer);
  // It was handed one too many. True: its leader is to be told that it gets nothing more for now.
  bool close(ConsumerNumber consumer);
  // Now and then: takes from who has no use for it, and lets everybody have a turn.
  void balance();

  // What leaders are to be told, since the last call.
  std::vector<Change> take_changes();

 private:
  struct Member {
    std::uint32_t own = 0, window = 0, held = 0;
    std::uint32_t told = 0;  // the window that its leader knows
    bool used = false;       // was handed something since the last balance()
    bool idle = false;       // was not, though it might have been
    bool waits = false;      // stands in closed_
  };
  std::uint32_t most(const Member& member) const;
  static std::int64_t lent(const Member& member);
  bool wants_more(const Member& member) const;
  std::int64_t left() const;
  template <typename Edit>
  void change(Member& member, Edit&& edit);
  void resize(ConsumerNumber consumer, Member& member, std::uint32_t window);
  void grow(ConsumerNumber consumer, Member& member, std::int64_t by);
  void open_closed();
  bool note_idle();
  void feed_hungry();
  void move_one();

  std::uint32_t limit_ = 0;
  std::int64_t held_ = 0;  // by all, also by those that are gone
  std::int64_t lent_ = 0;  // may come yet
  std::map<ConsumerNumber, Member> members_;
  Fifo<ConsumerNumber> closed_;  // windows of 0, whose turn is next first
  std::vector<ConsumerNumber> changed_;
};

}  // namespace warren::service
