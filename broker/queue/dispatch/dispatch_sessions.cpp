#include "broker/queue/dispatch/dispatch_sessions.h"

#include "broker/base/check.h"

namespace warren::queue {

DispatchSession& DispatchSessions::attach(SessionId id, BootTime now) {
  DispatchSession& session = sessions_[id];
  session.attached = true;
  session.attached_at = now;
  return session;
}

DispatchSession* DispatchSessions::find(SessionId id) {
  auto it = sessions_.find(id);
  return it == sessions_.end() ? nullptr : &it->second;
}

DispatchSession& DispatchSessions::attached(SessionId id) {
  DispatchSession* session = find(id);
  CHECK(session != nullptr && session->attached, "session {}/{} is not attached", id.node,
        id.incarnation);
  return *session;
}

DispatchSessions::FoundConsumer DispatchSessions::find_consumer(SessionId session,
                                                                ConsumerNumber number) {
  DispatchSession* found = find(session);
  if (found == nullptr) return {};
  auto it = found->consumers.find(number);
  if (it == found->consumers.end()) return {};
  DispatchQueue* queue = queues_.find(it->second);
  return {found, queue, queue->consumers.find(session, number)};
}

void DispatchSessions::remove_consumer(DispatchQueue& queue, ConsumerState& state) {
  if (DispatchSession* session = find(state.session))
    session->consumers.erase(state.consumer.number);
  queue.consumers.remove(state, config_);
  queue.shrink_if_idle();
}

void DispatchSessions::on_taken(SessionId session, ConsumerNumber number, std::uint64_t messages) {
  const FoundConsumer found = find_consumer(session, number);
  if (found.state == nullptr) return;
  found.queue->consumers.taken(*found.state, messages, config_);
  queues_.activate(*found.queue);
  update_pressure(session, *found.session);
}

void DispatchSessions::set_prefetch(SessionId session, ConsumerNumber number,
                                    std::uint32_t prefetch) {
  const FoundConsumer found = find_consumer(session, number);
  if (found.state == nullptr) return;
  found.queue->consumers.set_prefetch(*found.state, prefetch, config_);
  queues_.activate(*found.queue);
}

void DispatchSessions::set_delivery_limit(SessionId session, ConsumerNumber number,
                                          std::uint64_t limit) {
  const FoundConsumer found = find_consumer(session, number);
  if (found.state == nullptr) return;
  found.queue->consumers.set_delivery_limit(*found.state, limit, config_);
  queues_.activate(*found.queue);
}

void DispatchSessions::on_not_sent(SessionId session, ConsumerNumber number) {
  const FoundConsumer found = find_consumer(session, number);
  if (found.state == nullptr) return;
  found.queue->consumers.refund(*found.state, config_);
  on_taken(session, number, 1);
}

void DispatchSessions::update_pressure() {
  for (auto& [id, session] : sessions_)
    update_pressure(id, session);
}

void DispatchSessions::update_pressure(SessionId id, DispatchSession& session) {
  const std::uint8_t pressure = wanted_pressure(session.flow, config_);
  if (pressure == session.flow.pressure) return;
  const bool eases = pressure < session.flow.pressure;
  session.flow.pressure = pressure;
  for (const auto& [number, queue_id] : session.consumers) {
    DispatchQueue& queue = queues_.at(queue_id);
    queue.consumers.set_pressure(*queue.consumers.find(id, number), pressure, config_);
    if (eases) queues_.activate(queue);
  }
}

}  // namespace warren::queue
