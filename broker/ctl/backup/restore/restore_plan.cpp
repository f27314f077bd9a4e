#include "broker/ctl/backup/restore/restore_plan.h"

#include <fmt/format.h>

#include <algorithm>

#include "broker/base/counted_nacks.h"
#include "broker/shovel/definition.h"

namespace warren::ctl::backup {

namespace {

namespace json = boost::json;
using json_util::text_at;

std::string identity_of(std::string_view kind, json_util::ObjectView row) {
  std::string identity(kind);
  for (const char* field : {"vhost", "name", "component", "user", "exchange"})
    identity.append(1, '\0').append(text_at(row, field));
  return identity;
}

class Planner {
 public:
  Planner(const json::value& saved, const json::value& present, const Selection& selection)
      : saved_(saved), selection_(selection) {
    if (!selection.vhost || !present.is_object()) return;
    for (const auto& section : present.get_object())
      for (const json::value& row : items_of(section.value()))
        present_.insert(identity_of(section.key(), row));
    for (const json::value& row : items_at(present, "vhosts"))
      if (json_util::count_at(row, "queue_id")) retaining_.insert(text_at(row, "name"));
  }

  Checked<RestorePlan> run() {
    for (const json::value& row : items_at(saved_, "vhosts"))
      vhosts_.insert(text_at(row, "name"));
    if (selection_.vhost && !vhosts_.contains(*selection_.vhost))
      return failure(fmt::format("the backup has no virtual host '{}'", *selection_.vhost));
    // With --queue, the bindings decide which exchanges are needed.
    for (const std::string_view kind :
         {"vhosts", "users", "permissions", "topic_permissions", "global_parameters", "policies",
          "parameters", "queues", "deleted_queues", "bindings", "exchanges"})
      for (const json::value& row : items_at(saved_, kind))
        if (row.is_object() && is_selected(kind, row))
          add(kind == "deleted_queues" ? "queues" : kind, row.get_object());
    if (selection_.queue && plan_.destinations.empty())
      return failure(fmt::format("the backup has no queue '{}' in virtual host '{}'",
                                 *selection_.queue, *selection_.vhost));
    return std::move(plan_);
  }

 private:
  bool is_selected(std::string_view kind, const json::value& row) const {
    const std::string name = text_at(row, "name");
    const std::string vhost = kind == "vhosts" ? name : text_at(row, "vhost");
    if (kind == "deleted_queues" && !vhosts_.contains(vhost)) return false;
    if (!selection_.vhost) return kind != "global_parameters" || name != "cluster_name";
    if (kind == "global_parameters")
      return name == counts_nacks_parameter(*selection_.vhost) &&
             plan_.definitions.contains("vhosts");
    if (vhost != *selection_.vhost) return false;
    // A permission that an existing vhost lacks may have been revoked since the backup.
    if (kind.ends_with("permissions") && !plan_.definitions.contains("vhosts")) return false;
    if (!selection_.queue)
      return !kind.ends_with("permissions") ||
             present_.contains(identity_of("users", json::object{{"name", at(row, "user")}}));
    if (kind == "bindings")
      return recreates_queue() && text_at(row, "destination_type") == "queue" &&
             text_at(row, "destination") == *selection_.queue;
    if (kind == "exchanges") return sources_.contains(name);
    return kind == "vhosts" || (kind == "queues" && name == *selection_.queue);
  }

  // A copy under another name must not receive the original's traffic.
  bool recreates_queue() const {
    if (plan_.destinations.empty()) return false;
    const Destination& queue = plan_.destinations.begin()->second;
    return !queue.exists && queue.vhost == *selection_.vhost && queue.name == *selection_.queue;
  }

  // Only the server can declare a name that begins with "amq.".
  std::string queue_name(const std::string& name) const {
    return selection_.to_queue.value_or(name.starts_with("amq.") ? "restored." + name : name);
  }

  // The type is stated because the target's default may differ from that of the backup's vhost.
  void adapt_queue(json::object& row) const {
    row["name"] = queue_name(text_at(row, "name"));
    if (selection_.vhost && row.contains("type") && row["arguments"].is_object())
      row.at("arguments").get_object().emplace("x-queue-type", text_at(row, "type"));
  }

  // An existing history or retained store is not changed, because its messages may be newer.
  std::optional<Destination> destination_of(std::string_view kind, const json::object& row,
                                            bool exists) const {
    const std::string name = text_at(row, "name");
    if (kind == "vhosts") {
      if (selection_.queue || retaining_.contains(name)) return std::nullopt;
      return Destination{name, "", true};
    }
    const bool is_history = kind == "exchanges";
    if (is_history && exists) return std::nullopt;
    return Destination{text_at(row, "vhost"), name, is_history, exists};
  }

  void add(std::string_view kind, json::object row) {
    if (selection_.to_vhost && kind == "global_parameters")
      row["name"] = counts_nacks_parameter(*selection_.to_vhost);
    else if (selection_.to_vhost)
      row[kind == "vhosts" ? "name" : "vhost"] = *selection_.to_vhost;
    if (kind == "queues") adapt_queue(row);
    if (kind == "bindings") {
      sources_.insert(text_at(row, "source"));
      if (text_at(row, "destination_type") == "queue")
        row["destination"] = queue_name(text_at(row, "destination"));
    }
    const std::string identity = identity_of(kind, row);
    const bool exists = kind != "bindings" && present_.contains(identity);
    if (const auto id = json_util::count_at(row, "queue_id"))
      if (const auto to = destination_of(kind, row, exists)) {
        plan_.destinations[*id] = *to;
        plan_.groups.insert(integer_at(row, "group"));
      }
    if (exists || (kind == "queues" && !declared_.insert(identity).second)) return;
    if (text_at(row, "component") == shovel::component && row["value"].is_object()) {
      row["value"].get_object()[shovel::paused_key] = true;
      ++plan_.shovels;
    }
    json::value& rows = plan_.definitions[kind];
    (rows.is_array() ? rows.get_array() : rows.emplace_array()).push_back(std::move(row));
  }

  const json::value& saved_;
  const Selection& selection_;
  std::set<std::string> present_, declared_;  // identities
  std::set<std::string> vhosts_, sources_;    // names
  std::set<std::string> retaining_;           // the target's vhosts that have a retained store
  RestorePlan plan_;
};

}  // namespace

Checked<RestorePlan> plan_restore(const json::value& saved, const json::value& present,
                                  const Selection& selection) {
  return Planner(saved, present, selection).run();
}

}  // namespace warren::ctl::backup
