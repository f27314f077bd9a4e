#include "broker/migration/mqtt/delayed_wills.h"

#include <utility>

#include "broker/migration/mqtt/mqtt_sessions.h"

namespace warren::migration {

namespace {

std::string will_path(const std::string& vhost, const std::string& queue) {
  return fmt::format("queues/{}/{}", escaped(vhost), escaped(queue));
}

}  // namespace

Outcome<bool> DelayedWills::cancel_obsolete(const std::string& vhost, const json::value& rows,
                                            std::vector<Queue>& queues) {
  std::map<std::string, json::value> waiting;
  for (const json::value& row : items_of(rows))
    if (Queue::of(row).will_key) waiting[text_at(row, "name")] = member(row, "arguments");
  const auto returned = waiting.empty() ? std::set<std::string>() : clients_at_destination(vhost);
  if (!returned) return std::unexpected(returned.error());
  std::set<std::string> obsolete;
  for (const std::string& client_id : *returned) {
    const std::string queue = will_queue_of(client_id);
    if (waiting.erase(queue) == 0) continue;
    if (auto gone = source_.remove(will_path(vhost, queue)); !gone)
      return std::unexpected(gone.error());
    obsolete.insert(queue);
  }
  for (const auto& [queue, arguments] : known_[vhost])
    if (!waiting.contains(queue)) obsolete.insert(queue);
  for (const std::string& queue : obsolete)
    if (auto gone = destination_.remove(will_path(vhost, queue)); !gone)
      return std::unexpected(gone.error());
  known_[vhost] = std::move(waiting);
  std::erase_if(queues, [&](const Queue& one) { return obsolete.contains(one.name); });
  return !obsolete.empty();
}

Outcome<> DelayedWills::on_session_read(const std::string& vhost, const std::string& client_id) {
  const auto found = known_[vhost].find(will_queue_of(client_id));
  if (found == known_[vhost].end()) return {};
  return source_.put(will_path(vhost, found->first),
                     json::object{{"durable", true}, {"arguments", found->second}});
}

Outcome<std::set<std::string>> DelayedWills::clients_at_destination(
    const std::string& vhost) const {
  const Outcome<json::value> rows =
      destination_.get("connections?columns=vhost,client_properties.client_id");
  if (!rows) return std::unexpected(rows.error());
  std::set<std::string> ids;
  for (const json::value& row : items_of(*rows))
    if (text_at(row, "vhost") == vhost)
      ids.insert(text_at(member(row, "client_properties"), "client_id"));
  return ids;
}

}  // namespace warren::migration
