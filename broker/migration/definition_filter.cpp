#include "broker/migration/definition_filter.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json/serialize.hpp>

#include "broker/migration/mqtt/mqtt_sessions.h"

namespace warren::migration {

namespace {

std::string vhost_of(std::string_view kind, const json::value& entry) {
  return text_at(entry, kind == "vhosts" ? "name" : "vhost");
}

// `kind` is a section of a definitions file, such as "topic_permissions".
std::string noun_for(std::string_view kind) {
  if (kind == "policies") return "policy";
  if (kind == "bindings") return "binding from";
  if (kind == "warren_topics") return "topic";
  if (kind == "permissions") return "the permission of user";
  if (kind == "topic_permissions") return "the topic permission of user";
  if (kind == "global_parameters") return "global parameter";
  return std::string(kind.substr(0, kind.size() - 1));
}

// An import skips these entries, so the destination will never have them.
bool is_ignored_by_import(const json::value& entry) {
  const json::object* definition = member(entry, "definition").if_object();
  const auto is_of_rabbitmq = [](const auto& setting) { return setting.key().starts_with("ha-"); };
  const bool has_no_limit =
      text_at(entry, "component") == "vhost-limits" && member(entry, "value") == json::array();
  return has_no_limit || text_at(entry, "name").starts_with("amq.") ||
         text_at(entry, "destination").starts_with("amq.gen-") ||
         (definition != nullptr && std::ranges::all_of(*definition, is_of_rabbitmq));
}

std::set<std::string> identities_in(const json::value& definitions, std::string_view kind) {
  std::set<std::string> all;
  for (const json::value& entry : items_of(member(definitions, kind)))
    all.insert(identity_of(kind, entry));
  return all;
}

}  // namespace

std::string identity_of(std::string_view kind, const json::value& entry) {
  json::array all{kind};
  for (const char* field : {"vhost", "name", "component", "user", "exchange", "source",
                            "destination", "destination_type", "routing_key"})
    all.emplace_back(text_at(entry, field));
  const json::object* arguments = member(entry, "arguments").if_object();
  if (kind != "bindings" || arguments == nullptr) return json::serialize(all);
  std::map<std::string, json::value> sorted;
  for (const auto& [name, value] : *arguments)
    // RabbitMQ exports a void value as "undefined".
    sorted[std::string(name)] = value.is_null() ? json::value("undefined") : value;
  for (const auto& [name, value] : sorted)
    all.push_back(json::object{{name, value}});
  return json::serialize(all);
}

std::string title_of(std::string_view kind, const json::value& entry) {
  std::string title = fmt::format("{} '{}{}{}'", noun_for(kind), text_at(entry, "name"),
                                  text_at(entry, "user"), text_at(entry, "source"));
  if (kind == "bindings") title += fmt::format(" to '{}'", text_at(entry, "destination"));
  const std::string vhost = text_at(entry, "vhost");
  return vhost.empty() ? title : fmt::format("{} in vhost '{}'", title, vhost);
}

DefinitionFilter::Filtered DefinitionFilter::filter(const json::object& source,
                                                    const json::value& destination,
                                                    const std::set<std::string>& live) {
  std::set<std::string> needed;  // users of the vhosts that are not live yet
  for (const json::value& permission : source.at("permissions").get_array())
    if (!live.contains(text_at(permission, "vhost"))) needed.insert(text_at(permission, "user"));
  // A queue that is declared again, for example after it has expired, needs its bindings.
  const auto binds_missing_queue =
      [queues = identities_in(destination, "queues")](const json::value& entry) {
        const json::object queue{{"vhost", member(entry, "vhost")},
                                 {"name", member(entry, "destination")}};
        return text_at(entry, "destination_type") == "queue" &&
               !queues.contains(identity_of("queues", queue));
      };
  Filtered out;
  std::map<std::string, json::value> now;
  for (const auto& [kind, entries] : source) {
    const std::set<std::string> there = identities_in(destination, kind);
    json::array filling, late;
    for (const json::value& entry : entries.get_array()) {
      const std::string identity = identity_of(kind, entry), vhost = vhost_of(kind, entry);
      const auto seen = seen_.find(identity);
      now.emplace(identity, entry);
      // Users and global parameters belong to no vhost.
      const bool is_needed =
          kind == "users" && needed.contains(text_at(entry, "name")) && !there.contains(identity);
      const bool is_live = vhost.empty() ? !live.empty() && !is_needed : live.contains(vhost);
      if (!is_live) {
        filling.push_back(entry);
      } else if (seen != seen_.end()) {
        // The queue of a delayed will is declared again for each will.
        if (seen->second != entry && !text_at(entry, "name").starts_with(will_queue_prefix))
          out.omissions.push_back(title_of(kind, entry) +
                                  " has changed at the source since the cutover: make the same "
                                  "change at the destination");
      } else if (there.contains(identity) || (seen_.empty() && is_ignored_by_import(entry))) {
        continue;
      } else if (!seen_.empty() || kind == "queues" || kind == "exchanges" ||
                 kind == "warren_topics" || binds_missing_queue(entry)) {
        late.push_back(entry);
      } else {
        // A resumed run cannot tell an addition at the source from a deletion at the destination.
        out.omissions.push_back(
            title_of(kind, entry) +
            " exists only at the source: create it at the destination, or delete it at the source");
      }
    }
    out.filling[kind] = std::move(filling);
    out.late[kind] = std::move(late);
  }
  // Report deletions at the source. Queues and bindings are exempt, because they routinely
  // disappear.
  for (const auto& [identity, entry] : seen_)
    for (const char* kind : {"users", "permissions", "topic_permissions", "policies", "parameters"})
      if (!now.contains(identity) && identity == identity_of(kind, entry))
        out.omissions.push_back(title_of(kind, entry) +
                                " was deleted at the source: delete it at the destination yourself "
                                "if it is not needed");
  seen_ = std::move(now);
  return out;
}

}  // namespace warren::migration
