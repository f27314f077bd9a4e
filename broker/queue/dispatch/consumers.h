// One queue's consumers on its leader, and whose turn it is: higher priority first, round robin
// among equals, only those with credit. Owned by a DispatchQueue; pure.
#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <utility>
#include <vector>

#include "broker/base/fifo.h"
#include "broker/base/ids.h"
#include "broker/base/lazy.h"
#include "broker/queue/delivery.h"
#include "broker/queue/dispatch/dispatcher_config.h"
#include "broker/queue/dispatch/prefetch_limit.h"
#include "broker/queue/dispatch/selection.h"
#include "broker/queue/stream/stream_cursor.h"

namespace warren::queue {

struct ConsumerState {
  SessionId session;
  Consumer consumer;
  std::uint64_t outstanding = 0;          // handed out and not settled, messages
  std::uint64_t octets = 0;               // on their way; with automatic acks: not settled
  Fifo<std::uint64_t, 512> on_their_way;  // sizes, in order; not with automatic acks
  SessionFlow* flow = nullptr;            // its session's; null: unbounded
  std::uint8_t pressure = 0;              // the flow's, as this consumer was last told
  bool attached = true;                   // its session's stream is up
  bool paused = false;                    // its channel holds all that it may
  bool absent = false;                    // and was not, for longer than the grace
  bool touched = false;                   // the (session, queue) bit is committed
  bool queued = false;                    // stands in a ring
  std::uint64_t turn = 0;                 // the longest wait has the lowest; 0: none yet
  std::unique_ptr<StreamCursor> cursor;   // of a stream
  std::unique_ptr<Selection> selection;   // of a queue, with a filter
};

class Consumers {
 public:
  using All = std::vector<std::unique_ptr<ConsumerState>>;

  // Of a queue with a single active consumer: only that one is served. Features §4.7.
  void set_single_active(bool single) { single_active_ = single; }
  // REQUIRES: not there yet.
  ConsumerState& add(SessionId session, const Consumer& consumer, const DispatcherConfig& config,
                     SessionFlow* flow = nullptr);
  void remove(ConsumerState& state, const DispatcherConfig& config);
  // It lost its place while it was away. REQUIRES: above all there are.
  void move_last(ConsumerState& state, Seniority seniority);
  // Before anybody is served: who is active does not depend on who was added first.
  void elect_anew(const DispatcherConfig& config);
  ConsumerState* find(SessionId session, ConsumerNumber number) const;

  // Whose turn it is; nobody: none has credit.
  ConsumerState* front() const;
  bool anyone_waits() const { return !rings_->empty() && !rings_->begin()->second.empty(); }
  // Books a message and ends the consumer's turn. REQUIRES: it has credit.
  void served(ConsumerState& state, std::uint32_t size, const DispatcherConfig& config);
  // Books a message that it already holds.
  void charge(ConsumerState& state, std::uint32_t size, const DispatcherConfig& config);
  void free(ConsumerState& state, std::uint32_t size, const DispatcherConfig& config);
  // The socket has taken so many of the messages that it was handed.
  void taken(ConsumerState& state, std::uint64_t messages, const DispatcherConfig& config);
  void set_pressure(ConsumerState& state, std::uint8_t pressure, const DispatcherConfig& config);
  void set_prefetch(ConsumerState& state, std::uint32_t prefetch, const DispatcherConfig& config);
  // See Consumer::delivery_limit.
  void set_delivery_limit(ConsumerState& state, std::uint64_t limit,
                          const DispatcherConfig& config);
  // A handout is not sent, so it uses no link credit.
  void refund(ConsumerState& state, const DispatcherConfig& config);
  // Until its prefetch is set.
  void pause(ConsumerState& state, const DispatcherConfig& config);
  // --- Of a stream.
  // Its cursor has come to the end: nothing for it until more().
  void wait_for_more(ConsumerState& state, const DispatcherConfig& config);
  void more(const DispatcherConfig& config);
  void acknowledged(ConsumerState& state, std::uint64_t messages, const DispatcherConfig& config);
  // The first that was handed out to it and is not delivered never will be.
  void pass_over(ConsumerState& state, const DispatcherConfig& config);
  void resume(ConsumerState& state, std::uint64_t outstanding, const DispatcherConfig& config);

  // --- Of a queue, with a filter.
  void select(ConsumerState& state, std::unique_ptr<Selection> selection);
  bool selective() const { return !filtered_->all.empty(); }
  std::size_t resting(Rest why) const { return filtered_->resting[static_cast<std::size_t>(why)]; }
  // It has looked for long enough: others have their turn.
  void end_turn(ConsumerState& state, const DispatcherConfig& config);
  // Nothing for it until wake(): others are served meanwhile, and it keeps its turn.
  void rest(ConsumerState& state, Rest why, const DispatcherConfig& config);
  void wake(Rest why, const DispatcherConfig& config);
  void came_back(Ordinal ordinal, const DispatcherConfig& config);
  // Who has a higher priority and is still to look at that message; null: nobody.
  const ConsumerState* first_choice(const ConsumerState& state, Ordinal ordinal,
                                    const DispatcherConfig& config) const;

  // What was on its way on a former stream is not any more.
  void attach(ConsumerState& state, bool attached, const DispatcherConfig& config);

  // The session was away for longer than the grace: another one may be the active consumer.
  void give_up(SessionId session, const DispatcherConfig& config);

  // False: another one is the single active consumer, or is about to be.
  bool may_be_served(const ConsumerState& state) const {
    return !single_active_ || (&state == active_ && !yields_);
  }
  // False: another one is the single active consumer, or nobody is.
  bool is_active(const ConsumerState& state) const { return !single_active_ || &state == active_; }
  // Who would lose its place if others came first under the next leader; null: nobody.
  ConsumerState* privileged() const;
  bool exclusive() const;
  bool empty() const { return all_.empty(); }
  std::size_t size() const { return all_.size(); }
  const All& all() const { return all_; }  // in order of seniority
  // visit(ConsumerState&) for each that stands in a ring, in order of turns.
  void for_each_waiting(const std::function<void(ConsumerState&)>& visit) const;

 private:
  static void add_octets(ConsumerState& state, std::uint64_t octets);
  static void drop_octets(ConsumerState& state, std::uint64_t octets);
  void elect(const DispatcherConfig& config);
  ConsumerState* best_candidate() const;
  void refresh(ConsumerState& state, const DispatcherConfig& config);
  void join_ring(ConsumerState& state);
  void leave_ring(ConsumerState& state);
  void deselect(ConsumerState& state);
  void set_rest(ConsumerState& state, Rest rest);

  using Ring = Fifo<ConsumerState*, 256>;  // in order of turns
  struct Filtered {
    std::vector<ConsumerState*> all;
    std::array<std::size_t, rests> resting{};  // how many of them, by Rest
  };

  All all_;
  ConsumerState* active_ = nullptr;
  bool single_active_ = false;
  bool yields_ = false;  // the active one, to a higher priority, once it holds nothing
  // The others hold nothing and have the priority of the active one, so only seniority counts.
  bool are_standbys_equal_ = false;
  std::uint64_t turns_ = 0, reached_ = 0;  // ever; whose was served last
  // These are freed when the last consumer leaves.
  Lazy<std::map<std::pair<SessionId, ConsumerNumber>, ConsumerState*>> index_;
  // By priority. A ring may be empty only if there is no other: it is kept so that a delivery to a
  // single consumer does not allocate.
  Lazy<std::map<std::int32_t, Ring, std::greater<>>> rings_;
  Lazy<Filtered> filtered_;  // the consumers with a filter
};

}  // namespace warren::queue
