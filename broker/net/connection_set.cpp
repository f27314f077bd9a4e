#include "broker/net/connection_set.h"

#include "broker/net/login_budget.h"

namespace warren::net {

ConnectionSet::Id ConnectionSet::add(Admission admission,
                                     const std::shared_ptr<LoginTicket>& ticket) {
  const Id id = ++sequence_;
  entries_[id] = {{}, sequence_, admission, ticket};
  return id;
}

void ConnectionSet::attach(Id id, const std::shared_ptr<Connection>& connection) {
  const auto found = entries_.find(id);
  if (found == entries_.end()) return;
  found->second.connection = connection;
  if (const auto ticket = found->second.ticket.lock()) ticket->attach(connection);
}

void ConnectionSet::set_idle(Id id, bool idle) {
  if (const auto found = entries_.find(id); found != entries_.end())
    found->second.idle_since = idle ? ++sequence_ : 0;
}

void ConnectionSet::remove(Id id) {
  const auto found = entries_.find(id);
  if (found == entries_.end()) return;
  limiter_->release(found->second.admission);
  if (const auto ticket = found->second.ticket.lock()) ticket->release();
  entries_.erase(found);
}

bool ConnectionSet::evict_longest_idle() {
  auto longest = entries_.end();
  for (auto entry = entries_.begin(); entry != entries_.end(); ++entry) {
    const std::uint64_t since = entry->second.idle_since;
    if (since > 0 && (longest == entries_.end() || since < longest->second.idle_since))
      longest = entry;
  }
  if (longest == entries_.end()) return false;
  const std::shared_ptr<Connection> connection = longest->second.connection.lock();
  remove(longest->first);
  if (connection) connection->close();
  return true;
}

std::vector<std::shared_ptr<Connection>> ConnectionSet::connections() const {
  std::vector<std::shared_ptr<Connection>> all;
  all.reserve(entries_.size());
  for (const auto& [id, entry] : entries_)
    if (auto connection = entry.connection.lock()) all.push_back(std::move(connection));
  return all;
}

}  // namespace warren::net
