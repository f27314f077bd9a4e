#include "broker/shovel/furnisher.h"

#include <algorithm>

#include "broker/shovel/limits.h"

namespace warren::shovel {

namespace {

constexpr std::size_t entries_a_call = 2000;  // far below any limit of a body

bool is_left_by_move(std::string_view kind, const json::value& entry) {
  const std::string name = text_at(entry, kind == "permissions" ? "user" : "name");
  if (kind == "users" || kind == "permissions" || kind == "global_parameters")
    return name.starts_with(detour);
  if (kind == "bindings")
    return text_at(entry, "source") == detour || text_at(entry, "destination") == detour;
  return kind == "exchanges" ? name == detour : kind == "parameters" && name == filling_policy;
}

bool has_void(const json::value& arguments) {
  return arguments.is_object() && std::ranges::any_of(arguments.get_object(), [](const auto& one) {
           return one.value().is_null();
         });
}

json::object binding(const std::string& vhost, const std::string& source, const char* kind,
                     const std::string& destination, const std::string& key) {
  return {{"vhost", vhost},           {"source", source},   {"destination", destination},
          {"destination_type", kind}, {"routing_key", key}, {"arguments", json::object()}};
}

// A binding that takes every message with `detour` among its keys. None: the type has no such.
std::optional<std::string> key_for_all(const std::string& type) {
  if (type == "topic") return "#";
  if (type == "x-consistent-hash") return "1";
  if (type == "direct" || type == "fanout" || type == "headers") return detour;
  return std::nullopt;
}

std::string path_of(const char* kind, const std::string& vhost, const std::string& name) {
  return fmt::format("{}/{}/{}", kind, escaped(vhost), escaped(name));
}

// A vhost's default may allow fewer queues than the source has. The source's limits come last, and
// take the place of all others.
Outcome<> make_room_for_queues(const Api& api, const json::array& parameters) {
  for (const json::value& parameter : parameters) {
    if (text_at(parameter, "component") != "vhost-limits") continue;
    const std::string path = path_of("vhost-limits", text_at(parameter, "vhost"), "max-queues");
    if (auto gone = api.remove(path); !gone) return gone;
  }
  return {};
}

}  // namespace

json::object movable(const json::value& definitions, const std::optional<std::string>& vhost) {
  std::set<std::string> users;
  for (const json::value& permission : items_of(member(definitions, "permissions")))
    if (text_at(permission, "vhost") == vhost) users.insert(text_at(permission, "user"));
  const auto belongs = [&](std::string_view kind, const json::value& entry) {
    const std::string name = text_at(entry, "name");
    if (kind == "global_parameters")
      return !vhost && name != "cluster_name" && name != "internal_cluster_id" &&
             name != "imported_definition_hash";
    if (!vhost) return true;
    if (kind == "users") return users.contains(name);
    return (kind == "vhosts" ? name : text_at(entry, "vhost")) == *vhost;
  };
  json::object kept;
  for (const char* kind : {"vhosts", "users", "permissions", "topic_permissions", "parameters",
                           "global_parameters", "policies", "exchanges", "queues", "bindings"}) {
    json::array& entries = kept[kind].emplace_array();
    for (const json::value& entry : items_of(member(definitions, kind)))
      if (belongs(kind, entry) && !is_left_by_move(kind, entry)) entries.push_back(entry);
  }
  const bool is_of_warren = text_at(definitions, "product_name") == "Warren";
  for (json::value& binding : kept["bindings"].get_array()) {
    // Warren's first release has no such member, and its text "undefined" is no void.
    if (json::value arguments = member(binding, "arguments"); is_of_warren && arguments.is_object())
      binding.get_object().emplace("warren_arguments", std::move(arguments));
    // RabbitMQ refuses a binding with a void. It would take the text, and then route otherwise.
    if (const json::value real = member(binding, "warren_arguments"); has_void(real))
      binding.get_object()["arguments"] = real;
  }
  return kept;
}

Outcome<std::size_t> count_clients(const Api& api, const std::vector<std::string>& vhosts) {
  const auto rows = api.get("connections?columns=vhost,protocol,client_properties");
  if (!rows) return std::unexpected(rows.error());
  return std::ranges::count_if(items_of(*rows), [&](const json::value& row) {
    return std::ranges::count(vhosts, text_at(row, "vhost")) != 0 &&
           !text_at(row, "protocol").starts_with("Direct") &&
           text_at(member(row, "client_properties"), "product") != "Warren";
  });
}

Outcome<> Furnisher::set_definitions(json::object definitions) {
  definitions_ = std::move(definitions);
  if (vhosts_.empty())
    for (const json::value& vhost : entries("vhosts"))
      vhosts_.push_back(text_at(vhost, "name"));
  for (const json::value& vhost : entries("vhosts"))
    if (const std::string name = text_at(vhost, "name"); std::ranges::count(vhosts_, name) == 0)
      voice_.complain(
          fmt::format("vhost '{}' is newer than this move, and waits for the next", name));
  for (auto& [kind, all] : definitions_.get_object()) {
    json::array& kept = all.get_array();
    const auto is_later = [this](const json::value& entry) {
      const std::string vhost = text_at(entry, "vhost");
      return !vhost.empty() && std::ranges::count(vhosts_, vhost) == 0;
    };
    kept.erase(std::remove_if(kept.begin(), kept.end(), is_later), kept.end());
  }
  queues_ = entries("queues");
  const Outcome<json::value> there = live_.empty() ? json::value() : api_.get("definitions");
  if (!there) return without_value(there);
  Sieve::Sifted sifted = sieve_.sift(definitions_.get_object(), *there, live_);
  std::ranges::for_each(sifted.complaints, voice_.complain);
  definitions_ = std::move(sifted.filling);
  for (const char* kind : {"users", "permissions", "exchanges", "queues", "bindings", "policies",
                           "topic_permissions", "parameters", "global_parameters"})
    if (auto brought = bring(kind, sifted.late[kind].get_array()); !brought) return brought;
  return {};
}

bool Furnisher::is_open() const {
  return std::ranges::all_of(vhosts_, [this](const auto& vhost) { return live_.contains(vhost); });
}

const json::array& Furnisher::entries(const char* kind) const {
  return items_of(member(definitions_, kind));
}

// One kind a call: RabbitMQ ends an import at the first entry that it refuses. For the same reason
// the entries of a refused call go again one by one.
Outcome<> Furnisher::bring(const char* kind, const json::array& all) {
  const auto post = [&](json::array some) {
    return api_.ask("POST", "definitions", json::object{{kind, std::move(some)}});
  };
  for (std::size_t at = 0; at < all.size(); at += entries_a_call) {
    const json::array some(all.begin() + at,
                           all.begin() + std::min(all.size(), at + entries_a_call));
    const Outcome<Api::Answer> answer = post(some);
    if (!answer) return std::unexpected(answer.error());
    std::ranges::for_each(answer->warnings, voice_.warn);
    if (answer->status < 300) continue;
    if (answer->status != 400 && answer->status != 404)
      return fault("{} answers {} to the import of {}: {}", api_.name, answer->status, kind,
                   text_at(answer->body, "reason"));
    for (const json::value& entry : some) {
      const Outcome<Api::Answer> single = post(json::array(1, entry));
      if (!single) return std::unexpected(single.error());
      if (single->status >= 300)
        voice_.complain(fmt::format("{} was not taken: {}", title_of(kind, entry),
                                    text_at(single->body, "reason")));
    }
  }
  return {};
}

Outcome<> Furnisher::bring(std::initializer_list<const char*> kinds) {
  for (const char* kind : kinds)
    if (auto brought = bring(kind, entries(kind)); !brought) return brought;
  return {};
}

Outcome<> Furnisher::bring_accounts() {
  return bring({"vhosts", "users", "permissions"});
}

Outcome<> Furnisher::admit(const std::string& user) {
  json::array all;
  for (const std::string& vhost : vhosts_)
    all.push_back(json::object{
        {"user", user}, {"vhost", vhost}, {"configure", ".*"}, {"write", ".*"}, {"read", ".*"}});
  return bring("permissions", all);
}

Outcome<> Furnisher::prepare(bool places) {
  places_ = places;
  for (const std::string& vhost : vhosts_) {
    ways_[vhost] = {.places = places};
    if (live_.contains(vhost)) continue;
    if (places) {
      // A policy needs a definition: this one changes nothing.
      const json::object policy{{"pattern", ".*"},
                                {"apply-to", "queues"},
                                {"priority", INT32_MAX},
                                {"definition", json::object{{"queue-version", 2}}}};
      if (auto held = api_.put(path_of("operator-policies", vhost, filling_policy), policy); !held)
        return held;
      continue;
    }
    const Outcome<std::size_t> clients = count_clients(api_, {vhost});
    if (!clients) return std::unexpected(clients.error());
    ways_[vhost].unbound = *clients == 0;
  }
  Outcome<> done = make_room_for_queues(api_, entries("parameters"));
  if (done) done = bring_queues();
  for (const std::string& vhost : vhosts_) {
    if (done && ways_[vhost].unbound) done = lift_policies(vhost);
    if (done && ways_[vhost].unbound) done = unbind(vhost);
  }
  return done;
}

Outcome<> Furnisher::bring_where_bound(const char* kind) {
  json::array due;
  for (const json::value& entry : entries(kind))
    if (!ways_[text_at(entry, "vhost")].unbound) due.push_back(entry);
  return bring(kind, due);
}

Outcome<> Furnisher::bring_queues() {
  Outcome<> done = bring({"exchanges", "queues"});
  if (done) done = bring_where_bound("bindings");
  if (done) done = bring_where_bound("policies");
  return done ? bring_detours() : done;
}

Outcome<> Furnisher::bring_detours() {
  json::array exchanges, bindings;
  if (places_) return {};
  for (const std::string& vhost : vhosts_)
    exchanges.push_back(json::object{{"vhost", vhost},
                                     {"name", detour},
                                     {"type", "direct"},
                                     {"durable", true},
                                     {"auto_delete", false},
                                     {"arguments", json::object()}});
  for (const json::value& queue : queues_)
    bindings.push_back(binding(text_at(queue, "vhost"), detour, "queue", text_at(queue, "name"),
                               detour_key(text_at(queue, "name"))));
  const Outcome<> made = bring("exchanges", exchanges);
  return made ? bring("bindings", bindings) : made;
}

// Only what the source has too: open() brings that back, whichever run comes to it.
Outcome<> Furnisher::lift_policies(const std::string& vhost) {
  for (const char* kind : {"policies", "parameters"})
    for (const json::value& entry : entries(kind)) {
      const std::string component = text_at(entry, "component");
      if (text_at(entry, "vhost") != vhost ||
          !(component.empty() || component == "operator_policy"))
        continue;
      const char* where = component.empty() ? "policies" : "operator-policies";
      if (auto gone = api_.remove(path_of(where, vhost, text_at(entry, "name"))); !gone)
        return gone;
    }
  return {};
}

// An exchange with a binding of the destination's own stays as it is.
Outcome<> Furnisher::unbind(const std::string& vhost) {
  const auto exchanges = api_.get("exchanges/" + escaped(vhost));
  const auto bindings = api_.get("bindings/" + escaped(vhost));
  if (!exchanges || !bindings)
    return std::unexpected(exchanges ? bindings.error() : exchanges.error());
  std::set<std::string> of_source, in_use{"", detour};
  for (const json::value& one : entries("bindings"))
    if (!has_void(member(one, "arguments"))) of_source.insert(identity_of("bindings", one));
  for (const json::value& one : items_of(*bindings))
    if (text_at(one, "destination") != detour && !of_source.contains(identity_of("bindings", one)))
      in_use.insert(text_at(one, "source"));
  std::set<std::string>& freed = ways_[vhost].exchanges;
  json::array ways_out;
  for (const json::value& exchange : items_of(*exchanges)) {
    const std::string name = text_at(exchange, "name");
    const auto key = key_for_all(text_at(exchange, "type"));
    if (!key || flag_at(exchange, "internal") || in_use.contains(name)) continue;
    freed.insert(name);
    ways_out.push_back(binding(vhost, name, "exchange", detour, *key));
  }
  // First, or an auto-delete exchange would go with its last binding.
  if (auto brought = bring("bindings", ways_out); !brought) return brought;
  for (const json::value& one : items_of(*bindings)) {
    if (!freed.contains(text_at(one, "source")) || text_at(one, "destination") == detour) continue;
    const std::string path =
        fmt::format("bindings/{}/e/{}/{}/{}/{}", escaped(vhost), escaped(text_at(one, "source")),
                    text_at(one, "destination_type").substr(0, 1),
                    escaped(text_at(one, "destination")), escaped(text_at(one, "properties_key")));
    if (auto gone = api_.remove(path); !gone) return gone;
  }
  return {};
}

// A dead letter must find its bindings, and no detour, from the moment that limits count.
Outcome<> Furnisher::open() {
  for (auto& [vhost, ways] : ways_)
    ways = {.places = places_};
  Outcome<> done = bring({"exchanges", "queues", "bindings"});
  // The bindings that lead to the detour go with it, and so may an auto-delete exchange.
  if (done && !places_) {
    done = tidy();
    if (done) done = bring({"exchanges"});
    if (done) done = bring_detours();
  }
  if (done) done = bring({"policies", "topic_permissions", "parameters", "global_parameters"});
  if (done) live_.insert(vhosts_.begin(), vhosts_.end());
  return done && places_ ? tidy() : done;
}

Outcome<> Furnisher::tidy() {
  for (const std::string& vhost : vhosts_)
    if (auto gone = api_.remove(places_ ? path_of("operator-policies", vhost, filling_policy)
                                        : path_of("exchanges", vhost, detour));
        !gone)
      return gone;
  return {};
}

}  // namespace warren::shovel
