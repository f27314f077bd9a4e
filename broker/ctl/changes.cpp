#include "broker/ctl/changes.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include <cstdio>
#include <limits>
#include <vector>

#include "broker/ctl/copies.h"
#include "broker/ctl/members.h"
#include "broker/ctl/progress.h"

namespace warren::ctl {

namespace {

namespace json = boost::json;

constexpr std::size_t any = std::numeric_limits<std::size_t>::max();

const std::string& argument(const Options& options, std::size_t at) {
  static const std::string none;
  return at < options.arguments.size() ? options.arguments[at] : none;
}

std::string path_of(std::string_view resource, std::initializer_list<std::string> names) {
  std::string path = "/api/" + std::string(resource);
  for (const std::string& name : names)
    path += "/" + escape(name);
  return path;
}

// What the verb is about: "set_user_tags" a user, "clear_operator_policy" an operator policy.
std::string_view noun_of(std::string_view verb) {
  if (verb.contains("vhost") || verb.contains("trace")) return "virtual host";
  if (verb.contains("operator_policy")) return "operator policy, or virtual host";
  if (verb.contains("policy")) return "policy, or virtual host";
  if (verb.contains("permissions")) return "user, permission or virtual host";
  if (verb.contains("connection")) return "connection";
  return "user";
}

int report_missing(const Options& options) {
  std::fflush(stdout);
  fmt::print(stderr, "Error:\nthere is no such {}: {}\n", noun_of(options.verb),
             options.arguments.empty() ? options.vhost : options.arguments.front());
  return exit_data;
}

// Prints what is wrong and gives the exit code.
int change(const Options& options, std::string_view method, const std::string& path,
           const json::object& body = {}) {
  const auto reply =
      ask(options.target, {std::string(method), path, json::serialize(body)}, options.timeout);
  if (!reply) return report_unreachable(options, reply.error());
  if (reply->status < 300) return exit_ok;
  return reply->status == 404 ? report_missing(options) : report_refusal(options, *reply);
}

// What is there now; an empty object when it is not. The exit code when the node cannot tell.
std::expected<json::object, int> current(const Options& options, const std::string& path) {
  const auto reply = get(options.target, path, options.timeout);
  if (!reply) return std::unexpected(report_unreachable(options, reply.error()));
  if (reply->status == 404) return json::object();
  if (reply->status >= 300) return std::unexpected(report_refusal(options, *reply));
  const json::value* found = &reply->body;
  if (const json::array* rows = found->if_array()) found = rows->empty() ? nullptr : &rows->front();
  return found != nullptr && found->is_object() ? found->get_object() : json::object();
}

int unknown_user(const std::string& name) {
  std::fflush(stdout);
  fmt::print(stderr, "Error:\nUser \"{}\" does not exist\n", name);
  return exit_software;
}

int add_user(const Options& options) {
  const std::string& name = argument(options, 0);
  say(options, fmt::format("Adding user \"{}\" ...", name));
  const auto user = current(options, path_of("users", {name}));
  if (!user) return user.error();
  if (!user->empty()) {
    std::fflush(stdout);
    fmt::print(stderr, "Error:\nUser \"{}\" already exists\n", name);
    return exit_software;
  }
  const int code = change(options, "PUT", path_of("users", {name}),
                          {{"password", argument(options, 1)}, {"tags", ""}});
  if (code == exit_ok)
    say(options,
        "Done. Don't forget to grant the user permissions to some virtual hosts! See 'warrenctl "
        "set_permissions --help' to learn more.");
  return code;
}

int delete_user(const Options& options) {
  say(options, fmt::format("Deleting user \"{}\" ...", argument(options, 0)));
  return change(options, "DELETE", path_of("users", {argument(options, 0)}));
}

// The rest of the user stays as it is.
int change_user(const Options& options, std::initializer_list<std::string_view> kept,
                json::object changed) {
  const std::string path = path_of("users", {argument(options, 0)});
  const auto user = current(options, path);
  if (!user) return user.error();
  if (user->empty()) return unknown_user(argument(options, 0));
  for (std::string_view name : kept)
    changed[name] = user->at(name);
  return change(options, "PUT", path, changed);
}

int change_password(const Options& options) {
  say(options, fmt::format("Changing password for user \"{}\" ...", argument(options, 0)));
  return change_user(options, {"tags"}, {{"password", argument(options, 1)}});
}

int set_user_tags(const Options& options) {
  const json::array tags(options.arguments.begin() + 1, options.arguments.end());
  say(options, fmt::format("Setting tags for user \"{}\" to {} ...", argument(options, 0),
                           json::serialize(tags)));
  return change_user(options, {"password_hash", "hashing_algorithm"}, {{"tags", tags}});
}

int add_vhost(const Options& options) {
  say(options, fmt::format("Adding vhost \"{}\" ...", argument(options, 0)));
  json::object vhost{{"description", options.description}};
  if (!options.default_queue_type.empty()) vhost["default_queue_type"] = options.default_queue_type;
  return change(options, "PUT", path_of("vhosts", {argument(options, 0)}), std::move(vhost));
}

int delete_vhost(const Options& options) {
  say(options, fmt::format("Deleting vhost \"{}\" ...", argument(options, 0)));
  return change(options, "DELETE", path_of("vhosts", {argument(options, 0)}));
}

// The rest of the vhost stays as it is.
int trace(const Options& options, bool on) {
  say(options,
      fmt::format("{} tracing for vhost \"{}\" ...", on ? "Starting" : "Stopping", options.vhost));
  const std::string path = path_of("vhosts", {options.vhost});
  const auto vhost = current(options, path);
  if (!vhost) return vhost.error();
  if (vhost->empty()) return report_missing(options);
  const int code =
      change(options, "PUT", path, {{"description", vhost->at("description")}, {"tracing", on}});
  if (code == exit_ok)
    fmt::print("Trace {} for vhost {}\n", on ? "enabled" : "disabled", options.vhost);
  return code;
}

int trace_on(const Options& options) {
  return trace(options, true);
}

int trace_off(const Options& options) {
  return trace(options, false);
}

int set_permissions(const Options& options) {
  say(options, fmt::format("Setting permissions for user \"{}\" in vhost \"{}\" ...",
                           argument(options, 0), options.vhost));
  return change(options, "PUT", path_of("permissions", {options.vhost, argument(options, 0)}),
                {{"configure", argument(options, 1)},
                 {"write", argument(options, 2)},
                 {"read", argument(options, 3)}});
}

int clear_permissions(const Options& options) {
  say(options, fmt::format("Clearing permissions for user \"{}\" in vhost \"{}\" ...",
                           argument(options, 0), options.vhost));
  return change(options, "DELETE", path_of("permissions", {options.vhost, argument(options, 0)}));
}

int set_topic_permissions(const Options& options) {
  say(options,
      fmt::format("Setting topic permissions on \"{}\" for user \"{}\" in vhost \"{}\" ...",
                  argument(options, 1), argument(options, 0), options.vhost));
  return change(options, "PUT", path_of("topic-permissions", {options.vhost, argument(options, 0)}),
                {{"exchange", argument(options, 1)},
                 {"write", argument(options, 2)},
                 {"read", argument(options, 3)}});
}

int clear_topic_permissions(const Options& options) {
  say(options, fmt::format("Clearing topic permissions for user \"{}\" in vhost \"{}\" ...",
                           argument(options, 0), options.vhost));
  std::string path = path_of("topic-permissions", {options.vhost, argument(options, 0)});
  if (options.arguments.size() > 1) path += "/" + escape(argument(options, 1));
  return change(options, "DELETE", path);
}

// The object that an argument holds; the exit code when it is none.
std::expected<json::object, int> object_of(const std::string& text) {
  boost::system::error_code error;
  json::value value = json::parse(text, error);
  if (error || !value.is_object())
    return std::unexpected(report_usage(fmt::format("'{}' is no JSON object", text)));
  return std::move(value.get_object());
}

int set_policy_of(const Options& options, std::string_view resource, std::string_view kind) {
  const auto definition = object_of(argument(options, 2));
  if (!definition) return definition.error();
  say(options,
      fmt::format("Setting {} \"{}\" for pattern \"{}\" to \"{}\" with priority \"{}\" for vhost "
                  "\"{}\" ...",
                  kind, argument(options, 0), argument(options, 1), argument(options, 2),
                  options.priority, options.vhost));
  return change(options, "PUT", path_of(resource, {options.vhost, argument(options, 0)}),
                {{"pattern", argument(options, 1)},
                 {"definition", *definition},
                 {"priority", options.priority},
                 {"apply-to", options.apply_to}});
}

int clear_policy_of(const Options& options, std::string_view resource, std::string_view kind) {
  say(options, fmt::format("Clearing {} \"{}\" on vhost \"{}\" ...", kind, argument(options, 0),
                           options.vhost));
  return change(options, "DELETE", path_of(resource, {options.vhost, argument(options, 0)}));
}

int set_policy(const Options& options) {
  return set_policy_of(options, "policies", "policy");
}
int clear_policy(const Options& options) {
  return clear_policy_of(options, "policies", "policy");
}
int set_operator_policy(const Options& options) {
  return set_policy_of(options, "operator-policies", "operator policy override");
}
int clear_operator_policy(const Options& options) {
  return clear_policy_of(options, "operator-policies", "operator policy");
}

int put_limits(const Options& options, std::string_view resource, const std::string& owner,
               const json::object& wanted) {
  for (const auto& [name, value] : wanted)
    if (const int code =
            change(options, "PUT", path_of(resource, {owner, name}), {{"value", value}}))
      return code;
  return exit_ok;
}

int lift_limits(const Options& options, std::string_view resource, const std::string& owner,
                const json::object& but = {}) {
  const auto row = current(options, path_of(resource, {owner}));
  if (!row) return row.error();
  if (const json::value* limits = row->if_contains("value"))
    for (const auto& [name, value] : limits->get_object())
      if (!but.contains(name))
        if (const int code = change(options, "DELETE", path_of(resource, {owner, name})))
          return code;
  return exit_ok;
}

int set_vhost_limits(const Options& options) {
  const auto limits = object_of(argument(options, 0));
  if (!limits) return limits.error();
  say(options, fmt::format("Setting vhost limits to \"{}\" for vhost \"{}\" ...",
                           argument(options, 0), options.vhost));
  // A vhost has these and no others. The new ones first: a wrong one leaves what there was.
  const int code = put_limits(options, "vhost-limits", options.vhost, *limits);
  return code == exit_ok ? lift_limits(options, "vhost-limits", options.vhost, *limits) : code;
}

int clear_vhost_limits(const Options& options) {
  say(options, fmt::format("Clearing vhost \"{}\" limits ...", options.vhost));
  return lift_limits(options, "vhost-limits", options.vhost);
}

int set_user_limits(const Options& options) {
  const auto limits = object_of(argument(options, 1));
  if (!limits) return limits.error();
  say(options, fmt::format("Setting user limits to \"{}\" for user \"{}\" ...",
                           argument(options, 1), argument(options, 0)));
  return put_limits(options, "user-limits", argument(options, 0), *limits);
}

int clear_user_limits(const Options& options) {
  const std::string& user = argument(options, 0);
  const std::string& limit = argument(options, 1);
  say(options, fmt::format("Clearing \"{}\" limit for user \"{}\" ...", limit, user));
  if (limit == "all") return lift_limits(options, "user-limits", user);
  return change(options, "DELETE", path_of("user-limits", {user, limit}));
}

int close_connection(const Options& options) {
  say(options, fmt::format("Closing connection {}, reason: {} ...", argument(options, 0),
                           argument(options, 1)));
  return change(
      options, "DELETE",
      path_of("connections", {argument(options, 0)}) + "?reason=" + escape(argument(options, 1)));
}

int add_super_stream(const Options& options) {
  const std::string& name = argument(options, 0);
  say(options, fmt::format("Adding a super stream {} ...", name));
  json::object retention;
  if (options.max_length_bytes > 0) retention["max-length-bytes"] = options.max_length_bytes;
  if (!options.max_age.empty()) retention["max-age"] = options.max_age;
  return change(options, "PUT", path_of("stream/super-streams", {options.vhost, name}),
                {{"partitions", options.partitions},
                 {"binding-keys", options.binding_keys},
                 {"arguments", retention}});
}

int enable_feature_flag(const Options& options) {
  say(options, fmt::format("Enabling feature flag \"{}\" ...", argument(options, 0)));
  return change(options, "PUT", path_of("feature-flags", {argument(options, 0), "enable"}));
}

constexpr ChangeVerb verbs[] = {
    {"add_user", "Makes a user", "NAME PASSWORD", 2, 2, add_user},
    {"delete_user", "Deletes a user", "NAME", 1, 1, delete_user},
    {"change_password", "Gives a user another password", "NAME PASSWORD", 2, 2, change_password},
    {"set_user_tags", "Gives a user these tags and no others", "NAME [TAG...]", 1, any,
     set_user_tags},
    {"add_vhost", "Makes a virtual host", "NAME [--description TEXT]", 1, 1, add_vhost},
    {"delete_vhost", "Deletes a virtual host and all that is in it", "NAME", 1, 1, delete_vhost},
    {"trace_on", "Copies all messages of a virtual host to amq.rabbitmq.trace", "[-p VHOST]", 0, 0,
     trace_on},
    {"trace_off", "Ends that", "[-p VHOST]", 0, 0, trace_off},
    {"set_permissions", "What a user may do in a virtual host",
     "[-p VHOST] USER CONFIGURE WRITE READ", 4, 4, set_permissions},
    {"clear_permissions", "Shuts a user out of a virtual host", "[-p VHOST] USER", 1, 1,
     clear_permissions},
    {"set_topic_permissions", "Which routing keys of a topic exchange a user may use",
     "[-p VHOST] USER EXCHANGE WRITE READ", 4, 4, set_topic_permissions},
    {"clear_topic_permissions", "Ends that, for one exchange or all", "[-p VHOST] USER [EXCHANGE]",
     1, 2, clear_topic_permissions},
    {"set_policy", "Settings for all queues or exchanges whose names match",
     "[-p VHOST] [--priority N] [--apply-to WHAT] NAME PATTERN DEFINITION", 3, 3, set_policy},
    {"clear_policy", "Deletes a policy", "[-p VHOST] NAME", 1, 1, clear_policy},
    {"set_operator_policy", "Limits that no user's policy can lift",
     "[-p VHOST] [--priority N] [--apply-to WHAT] NAME PATTERN DEFINITION", 3, 3,
     set_operator_policy},
    {"clear_operator_policy", "Deletes an operator policy", "[-p VHOST] NAME", 1, 1,
     clear_operator_policy},
    {"set_vhost_limits", "How many connections and queues a virtual host may have",
     "[-p VHOST] '{\"max-connections\": N, \"max-queues\": N}'", 1, 1, set_vhost_limits},
    {"clear_vhost_limits", "Lifts them", "[-p VHOST]", 0, 0, clear_vhost_limits},
    {"set_user_limits", "How many connections and channels a user may have",
     "USER '{\"max-connections\": N, \"max-channels\": N}'", 2, 2, set_user_limits},
    {"clear_user_limits", "Lifts one of them, or all", "USER LIMIT|all", 2, 2, clear_user_limits},
    {"close_connection", "Closes the connection of that name, or pid, on any node", "NAME REASON",
     2, 2, close_connection},
    {"add_super_stream", "A stream in partitions: an exchange, and a stream for each of its keys",
     "[-p VHOST] NAME [--partitions N] [--binding-keys K,...] [--max-length-bytes N] [--max-age "
     "AGE]",
     1, 1, add_super_stream},
    {"enable_feature_flag", "Lets the cluster use what older programs cannot read", "NAME|all", 1,
     1, enable_feature_flag},
    {"join_cluster", "Lets a node without queues join the cluster of another",
     "NAME@HOST[:CLUSTER_PORT]", 1, 1, join_cluster},
    {"leave", "Moves copies and leaders off nodes, which then stop and are forgotten",
     "[--cancel] NODE...", 1, any, leave},
    {"forget_cluster_node", "Removes nodes that have stopped for good", "NODE...", 1, any,
     forget_cluster_node},
    {"force_recovery", "Goes on with the nodes that are left, where a majority is lost for good",
     "[CLUSTER_NAME]", 0, 1, force_recovery},
    {"drain", "Sends this node's clients and leaders to other nodes", "no argument", 0, 0, drain},
    {"revive", "Ends a drain", "no argument", 0, 0, revive},
    {"await_online_quorum_plus_one", "Waits until every group has a majority without this node",
     "no argument", 0, 0, await_online_quorum_plus_one},
    {"add_member", "Puts a copy of a queue's group on a node", "[-p VHOST] QUEUE NODE", 2, 2,
     add_member},
    {"delete_member", "Keeps a queue's group off a node", "[-p VHOST] QUEUE NODE", 2, 2,
     delete_member},
    {"grow", "Puts a copy of every group on a node, or of those with an even number",
     "NODE all|even [--vhost-pattern P] [--queue-pattern P]", 2, 2, grow},
    {"shrink", "Keeps every group off a node", "NODE", 1, 1, shrink},
    {"transfer_leadership", "Lets a node lead a queue's group, until the next rebalance",
     "[-p VHOST] QUEUE NODE", 2, 2, transfer_leadership},
    {"rebalance", "Spreads the leaders over the nodes at once",
     "[all|classic|quorum|stream] [--vhost-pattern P] [--queue-pattern P]", 0, 1, rebalance},
};

}  // namespace

std::span<const ChangeVerb> change_verbs() {
  return verbs;
}

int run_change(const Options& options) {
  const auto verb = std::ranges::find(verbs, options.verb, &ChangeVerb::name);
  const std::size_t given = options.arguments.size();
  if (given < verb->least || given > verb->most)
    return report_usage(fmt::format("{} takes {}", verb->name, verb->usage));
  return verb->run(options);
}

}  // namespace warren::ctl
