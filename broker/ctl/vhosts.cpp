// The verbs for virtual hosts.
#include <fmt/format.h>

#include <algorithm>

#include "broker/ctl/progress.h"
#include "broker/ctl/verbs.h"

namespace warren::ctl {

namespace {

namespace json = boost::json;

Missing missing(const Options& options, const std::string& name) {
  return options.as_rabbitmq() ? no_vhost(name) : Missing{"there is no such virtual host: " + name};
}

// What the options say of a vhost.
std::expected<json::object, int> metadata_of(const Options& options) {
  json::object metadata;
  if (const auto text = options.value("--description")) metadata["description"] = *text;
  if (const auto tags = options.value("--tags")) metadata["tags"] = *tags;
  if (const auto type = options.value("--default-queue-type")) {
    if (type != "classic" && type != "quorum" && type != "stream")
      return std::unexpected(
          report(options, exit_data, "the default queue type is classic, quorum or stream"));
    metadata["default_queue_type"] = *type;
  }
  return metadata;
}

// The rest of the vhost stays as it is. A PUT would make one that is missing.
int change_vhost(const Options& options, const std::string& name, json::object changed) {
  const std::string path = path_of("vhosts", {name});
  const Answer vhost = fetch(options, path, missing(options, name));
  if (!vhost) return vhost.error();
  for (const char* field : {"description", "tags"})
    changed.emplace(field, at(*vhost, field));
  return put(options, path, changed);
}

int protect(const Options& options, bool on) {
  const std::string& name = options.argument(0);
  return code_of(request(
      options, {on ? "POST" : "DELETE", path_of("vhosts", {name, "deletion", "protection"}), "{}"},
      no_vhost(name)));
}

// The HTTP API gives the maker of a vhost all permissions in it, and rabbitmqctl gives nobody any.
// By the node's own socket the maker is any of the administrators.
int shut_maker_out(const Options& options, const std::string& vhost) {
  const Answer permissions =
      fetch(options, path_of("vhosts", {vhost, "permissions"}), no_vhost(vhost));
  if (!permissions) return permissions.error();
  for (const json::value& permission : list_at(*permissions)) {
    const std::string user = text_at(permission, "user");
    const json::value account = peek(options, path_of("users", {user}));
    if (std::ranges::count(list_at(account, "tags"), json::value("administrator")) != 0)
      return erase(options, path_of("permissions", {vhost, user}), no_vhost(vhost));
  }
  return exit_ok;
}

int add_vhost(const Options& options) {
  const std::string& name = options.argument(0);
  say(options, fmt::format("Adding vhost \"{}\" ...", name));
  const auto metadata = metadata_of(options);
  if (!metadata) return metadata.error();
  const Answer before = look_up(options, path_of("vhosts", {name}));
  if (!before) return before.error();
  if (!before->is_null()) return change_vhost(options, name, *metadata);
  if (const int code = put(options, path_of("vhosts", {name}), *metadata)) return code;
  return options.as_rabbitmq() ? shut_maker_out(options, name) : exit_ok;
}

int delete_vhost(const Options& options) {
  const std::string& name = options.argument(0);
  say(options, fmt::format("Deleting vhost \"{}\" ...", name));
  if (is_true(peek(options, path_of("vhosts", {name})), "protected_from_deletion"))
    return report(options, exit_data,
                  "the virtual host is protected from deletion: disable_vhost_deletion_protection "
                  "lifts that");
  return erase(options, path_of("vhosts", {name}), missing(options, name));
}

int update_vhost_metadata(const Options& options) {
  say(options, fmt::format("Updating metadata of vhost \"{}\" ...", options.argument(0)));
  const auto metadata = metadata_of(options);
  if (!metadata) return metadata.error();
  const auto protection = options.value("--protected-from-deletion");
  if (metadata->empty() && !protection)
    return report_usage("update_vhost_metadata needs an option that says what to change");
  if (const int code = change_vhost(options, options.argument(0), *metadata)) return code;
  return protection ? protect(options, protection == "true") : exit_ok;
}

int set_vhost_tags(const Options& options) {
  const json::array tags(options.arguments.begin() + 1, options.arguments.end());
  say(options, fmt::format("Setting tags for virtual host \"{}\" to {} ...", options.argument(0),
                           cell_text(tags)));
  return change_vhost(options, options.argument(0), {{"tags", tags}});
}

int set_protection(const Options& options) {
  const bool on = options.verb.starts_with("enable");
  say(options, fmt::format("{} virtual host \"{}\" ...",
                           on ? "Protecting from deletion" : "Removing deletion protection from",
                           options.argument(0)));
  return protect(options, on);
}

int restart_vhost(const Options& options) {
  const Answer vhost = fetch(options, path_of("vhosts", {options.vhost}), no_vhost(options.vhost));
  if (!vhost) return vhost.error();
  return tell(options, fmt::format("Vhost '{}' is already running on node '{}'", options.vhost,
                                   node_name(options)));
}

int trace(const Options& options) {
  const bool on = options.verb == "trace_on";
  say(options,
      fmt::format("{} tracing for vhost \"{}\" ...", on ? "Starting" : "Stopping", options.vhost));
  if (const int code = change_vhost(options, options.vhost, {{"tracing", on}})) return code;
  return tell(options,
              fmt::format("Trace {} for vhost {}", on ? "enabled" : "disabled", options.vhost));
}

constexpr Verb verbs[] = {
    {"add_vhost", "Makes a virtual host",
     "NAME [-d|--description TEXT] [--tags TAG,...] [--default-queue-type TYPE]", 1, 1, add_vhost,
     Prints::nothing},
    {"delete_vhost", "Deletes a virtual host and all that is in it", "NAME", 1, 1, delete_vhost,
     Prints::nothing},
    {"update_vhost_metadata", "Changes what is given, and keeps the rest",
     "NAME [-d|--description TEXT] [--tags TAG,...] [--default-queue-type TYPE] "
     "[--protected-from-deletion]",
     1, 1, update_vhost_metadata, Prints::nothing},
    {"set_vhost_tags", "Gives a virtual host these tags and no others", "NAME [TAG...]", 1,
     any_number, set_vhost_tags, Prints::nothing},
    {"enable_vhost_deletion_protection", "Lets nobody delete a virtual host", "NAME", 1, 1,
     set_protection, Prints::nothing},
    {"disable_vhost_deletion_protection", "Ends that", "NAME", 1, 1, set_protection,
     Prints::nothing},
    {"restart_vhost", "Confirms that a virtual host runs: none stops by itself", "[-p VHOST]", 0, 0,
     restart_vhost},
    {"trace_on", "Copies all messages of a virtual host to amq.rabbitmq.trace", "[-p VHOST]", 0, 0,
     trace},
    {"trace_off", "Ends that", "[-p VHOST]", 0, 0, trace},
};

}  // namespace

std::span<const Verb> vhost_verbs() {
  return verbs;
}

}  // namespace warren::ctl
