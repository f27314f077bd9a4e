#include "broker/ctl/backup/restore/definition_writer.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json/serialize.hpp>
#include <cstdio>
#include <map>

#include "broker/auth/well_known_logins.h"
#include "broker/base/printable.h"
#include "broker/ctl/backup/cluster_api.h"
#include "broker/ctl/backup/restore/system_bindings.h"
#include "broker/ctl/progress.h"

namespace warren::ctl::backup {

namespace {

namespace json = boost::json;

constexpr std::size_t rows_per_import = 5000;

json::array planned_bindings(const RestorePlan& plan, bool of_system_exchanges) {
  json::array rows;
  for (const json::value& row : items_at(plan.definitions, "bindings"))
    if (needs_system_exchange(row) == of_system_exchanges) rows.push_back(row);
  return rows;
}

}  // namespace

Checked<> DefinitionWriter::write_vhosts() {
  return import_rows("vhosts", items_at(plan_.definitions, "vhosts"));
}

// Other parameters follow the queues: a limit could refuse them, and shovels need them.
Checked<> DefinitionWriter::write_queues() {
  Checked<> done = import_rows("parameters", sufficient_queue_limits());
  for (const char* kind :
       {"global_parameters", "policies", "exchanges", "queues", "warren_topics", "parameters"})
    if (done) done = import_rows(kind, items_at(plan_.definitions, kind));
  return done;
}

// These replace a lower limit that a new vhost has got from the target's settings.
json::array DefinitionWriter::sufficient_queue_limits() const {
  json::array rows;
  if (!plan_.definitions.contains("vhosts")) return rows;
  std::map<std::string, std::uint64_t> queues;  // by vhost
  for (const json::value& row : items_at(plan_.definitions, "queues"))
    ++queues[json_util::text_at(row, "vhost")];
  for (const json::value& row : items_at(plan_.definitions, "parameters"))
    if (json_util::text_at(row, "component") == "vhost-limits" &&
        json_util::count_at(at(row, "value"), "max-queues").value_or(UINT64_MAX) >=
            queues[json_util::text_at(row, "vhost")])
      rows.push_back(row);
  return rows;
}

Checked<> DefinitionWriter::write_bindings() {
  return import_rows("bindings", planned_bindings(plan_, false));
}

// A partial restore does not enable the event exchange, because that affects the whole cluster.
Checked<std::vector<std::string>> DefinitionWriter::write_system_bindings() {
  json::array rows = planned_bindings(plan_, true);
  if (plan_.enables_event_exchange ||
      (!selection_.vhost && std::ranges::any_of(rows, needs_event_exchange)))
    if (auto done = enable_event_exchange(options_); !done) return std::unexpected(done.error());
  auto removed = remove_unusable_bindings(options_, rows);
  if (!removed) return removed;
  if (auto done = import_rows("bindings", rows); !done) return std::unexpected(done.error());
  return removed;
}

Checked<json::object> DefinitionWriter::write_accounts() {
  json::object own{{"product_name", "Warren"}};
  // The caller's permissions do not affect this command, and a restored will may need them.
  const auto caller = call_node(options_, {"GET", path_of("users", {options_.target.user}), ""});
  if (!caller && caller.error().code != code_not_found) return std::unexpected(caller.error());
  for (const char* kind : {"users", "permissions", "topic_permissions"}) {
    const char* user = std::string_view(kind) == "users" ? "name" : "user";
    json::array of_others, of_caller;
    const bool must_wait = !caller || std::string_view(kind) == "users";
    for (const json::value& row : items_at(plan_.definitions, kind))
      (must_wait && json_util::text_at(row, user) == options_.target.user ? of_caller : of_others)
          .push_back(row);
    if (auto done = import_rows(kind, of_others); !done) return std::unexpected(done.error());
    own[kind] = std::move(of_caller);
  }
  return own;
}

Checked<> DefinitionWriter::delete_default_users(Whose whose) const {
  if (selection_.vhost) return {};
  for (const auth::WellKnownLogin& login : auth::well_known_logins) {
    const std::string name(login.user);
    const auto has_name = [&](const json::value& row) {
      return json_util::text_at(row, "name") == name;
    };
    if ((name == options_.target.user) != (whose == Whose::caller) ||
        std::ranges::any_of(items_at(plan_.definitions, "users"), has_name))
      continue;
    auto reply = call_node(options_, {"GET", path_of("users", {name}), ""});
    if (reply && !auth::is_well_known_login(name, json_util::text_at(reply->body, "password_hash"),
                                            json_util::text_at(reply->body, "hashing_algorithm")))
      continue;
    if (reply) reply = call_node(options_, {"DELETE", path_of("users", {name}), ""});
    if (reply)
      say(options_, fmt::format("Deleted the default user '{}', which the backup lacks", name));
    else if (reply.error().code != code_not_found)
      return failure(
          fmt::format("cannot delete the default user '{}': {}", name, reply.error().text),
          reply.error().code);
  }
  return {};
}

Checked<> DefinitionWriter::import_rows(const char* kind, const json::array& rows) {
  for (std::size_t first = 0; first < rows.size(); first += rows_per_import) {
    json::object file{{"product_name", "Warren"}};
    file[kind] = json::array(rows.begin() + first,
                             rows.begin() + std::min(rows.size(), first + rows_per_import));
    const auto reply = call_node(options_, {"POST", "/api/definitions", json::serialize(file)});
    if (!reply) return std::unexpected(reply.error());
    for (const std::string& warning : reply->warnings)
      if (warned_.insert(warning).second) fmt::print(stderr, "Warning: {}\n", printable(warning));
  }
  return {};
}

}  // namespace warren::ctl::backup
