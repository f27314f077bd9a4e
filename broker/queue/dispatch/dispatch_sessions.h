// DispatchSessions: the sessions that a leader knows, with their consumers. It applies changes of
// credit to those consumers, and bounds the bytes in flight to each session (prefetch_limit.h).
// Owned by a DispatchContext; pure.
#pragma once

#include <cstdint>
#include <map>
#include <set>

#include "broker/base/clock.h"
#include "broker/base/ids.h"
#include "broker/queue/dispatch/consumers.h"
#include "broker/queue/dispatch/dispatch_queues.h"
#include "broker/queue/dispatch/dispatcher_config.h"
#include "broker/queue/dispatch/prefetch_limit.h"

namespace warren::queue {

struct DispatchSession {
  bool attached = false;
  BootTime attached_at{};
  std::map<ConsumerNumber, QueueId> consumers;
  std::set<QueueId> queues;  // every queue that it has used in this term
  SessionFlow flow;
};

class DispatchSessions {
 public:
  using All = std::map<SessionId, DispatchSession>;
  struct FoundConsumer {
    DispatchSession* session = nullptr;
    DispatchQueue* queue = nullptr;
    ConsumerState* state = nullptr;
  };

  DispatchSessions(DispatchQueues& queues, const DispatcherConfig& config)
      : queues_(queues), config_(config) {}

  // Creates the session if it is new. It keeps its address until it is erased.
  DispatchSession& attach(SessionId id, BootTime now);
  DispatchSession* find(SessionId id);
  // REQUIRES: the session is attached.
  DispatchSession& attached(SessionId id);
  const All& all() const { return sessions_; }
  // REQUIRES: its consumers are removed.
  void erase(SessionId id) { sessions_.erase(id); }
  void clear() { sessions_.clear(); }

  // All null if there is no such consumer.
  FoundConsumer find_consumer(SessionId session, ConsumerNumber number);
  // Removes the consumer from its session and its queue, and destroys `state`.
  void remove_consumer(DispatchQueue& queue, ConsumerState& state);

  // Charges a delivery of `bytes` to the consumer. REQUIRES: it is queue.consumers.front().
  void charge_delivery(DispatchQueue& queue, ConsumerState& state, std::uint32_t bytes) {
    queue.consumers.served(state, bytes, config_);
    if (state.flow->bytes >= config_.session_octets)
      update_pressure(state.session, sessions_.at(state.session));
  }
  // The consumer's socket has accepted that many deliveries. These ignore an unknown consumer.
  void on_taken(SessionId session, ConsumerNumber number, std::uint64_t messages);
  void set_prefetch(SessionId session, ConsumerNumber number, std::uint32_t prefetch);
  void set_delivery_limit(SessionId session, ConsumerNumber number, std::uint64_t limit);
  void on_not_sent(SessionId session, ConsumerNumber number);
  // Adjusts the consumers' byte windows to what is in flight to each session.
  void update_pressure();

 private:
  void update_pressure(SessionId id, DispatchSession& session);

  DispatchQueues& queues_;
  const DispatcherConfig& config_;
  All sessions_;
};

}  // namespace warren::queue
