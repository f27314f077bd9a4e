// The settings of the initial user, logins and virtual hosts.
#include <fmt/format.h>

#include <cstddef>

#include "broker/base/edit_distance.h"
#include "broker/base/pattern.h"
#include "broker/config/tables/rows.h"

namespace warren::config::tables {

namespace {

std::string assign_loopback_user(S& s, Text user, Text value) {
  const auto flag = parse_bool(value);
  if (!flag) return flag.error();
  std::erase(s.loopback_users, std::string(user));
  if (*flag) s.loopback_users.emplace_back(user);
  return {};
}

Assign text_into(std::string S::* where) {
  return [where](S& s, Text, Text value) -> std::string {
    if (value.empty()) return "a name is needed";
    s.*where = value;
    return {};
  };
}

std::string assign_default_vhost(S& s, Text, Text value) {
  if (value.empty()) return "a name is needed";
  if (value.size() > 255) return "AMQP clients can open only vhost names of up to 255 bytes";
  s.default_vhost = value;
  return {};
}

Assign permission_into(std::string S::* where) {
  return [where](S& s, Text, Text value) -> std::string {
    if (const Result<Pattern> pattern = Pattern::compile(value); !pattern)
      return fmt::format("'{}' is not a regular expression: {}", value, pattern.error().text);
    s.*where = value;
    return {};
  };
}

std::string assign_user_tag(S& s, Text tag, Text value) {
  const auto flag = parse_bool(value);
  if (!flag) return flag.error();
  // Tags are arbitrary words, but this one would leave the user an administrator.
  if (const std::size_t slips = edit_distance(tag, "administrator");
      !*flag && slips > 0 && slips <= 2)
    return "there is no such tag to remove: did you mean 'administrator'?";
  std::erase(s.default_user_tags, std::string(tag));
  if (*flag) s.default_user_tags.emplace_back(tag);
  return {};
}

std::string assign_mechanism(S& s, Text name, Text value) {
  for (const char* known : {"PLAIN", "AMQPLAIN", "EXTERNAL", "ANONYMOUS", "RABBIT-CR-DEMO"}) {
    if (lower(known) != lower(value)) continue;
    s.mechanisms[std::string(name)] = known;
    return {};
  }
  return fmt::format("'{}' is refused: use PLAIN, AMQPLAIN or EXTERNAL", value);
}

Assign default_into(std::string (VhostDefaults::*assign)(Text, Text)) {
  return [assign](S& s, Text part, Text value) { return (s.vhost_defaults.*assign)(part, value); };
}

}  // namespace

Rows user_rows() {
  return {
      {"default_user", Unit::text, Assign(text_into(&S::default_user)),
       "The user that is created when the cluster is bootstrapped. It has default_permissions in "
       "default_vhost",
       0, any, "", "guest"},
      {"default_pass", Unit::text, &S::default_pass, "The password of default_user"},
      {"default_vhost", Unit::text, Assign(assign_default_vhost),
       "The virtual host that is created when the cluster is bootstrapped", 0, any, "", "/"},
      {"default_user_tags.$name", Unit::flag, Assign(assign_user_tag),
       "Whether default_user has the tag $name", 0, any, "", "administrator = true"},
      {"default_permissions.configure", Unit::text, permission_into(&S::default_configure),
       "The names that default_user may declare and delete, as a regular expression", 0, any, "",
       ".*"},
      {"default_permissions.write", Unit::text, permission_into(&S::default_write),
       "The names that default_user may write to, as a regular expression", 0, any, "", ".*"},
      {"default_permissions.read", Unit::text, permission_into(&S::default_read),
       "The names that default_user may read from, as a regular expression", 0, any, "", ".*"},
      {"loopback_users.$name", Unit::flag, Assign(assign_loopback_user),
       "Whether the user $name may connect only from the node's own machine. This protects guest, "
       "whose password is well known",
       0, any, "", "guest = true"},
      {"loopback_users", Unit::text, Assign([](S& s, Text, Text value) -> std::string {
         s.loopback_users = lower(value) == "none" ? std::vector<std::string>{} : words(value);
         return {};
       }),
       "The users who may connect only from the node's own machine, separated by commas, or none. "
       "A list always includes guest, except in advanced.config",
       0, any, "", "guest"},
      {"auth_mechanisms.$name", Unit::text, Assign(assign_mechanism),
       "An authentication mechanism that clients may use: PLAIN, AMQPLAIN, EXTERNAL or, in AMQP "
       "1.0, ANONYMOUS. If none is set, all but EXTERNAL are offered",
       0, any, "", ""},
      {"anonymous_login_user", Unit::text, &S::anonymous_user,
       "The user that AMQP 1.0 clients log in as with the mechanism ANONYMOUS. none disables that "
       "mechanism"},
      {"anonymous_login_pass", Unit::text, &S::anonymous_pass,
       "The password of anonymous_login_user"},
      {"load_definitions", Unit::text, &S::definitions_path,
       "A definitions file, or a directory of such files, to import at startup. If it is set, "
       "default_user is not created"},
      {"default_queue_type", Unit::choice, &S::default_queue_type,
       "The type of a queue that is declared without one, unless its virtual host has its own "
       "default",
       0, any, "classic|quorum|stream"},
  };
}

Rows vhost_rows() {
  return {
      {"default_users.$name.$key", Unit::text, default_into(&VhostDefaults::assign_user),
       "A user who gets permissions in each new virtual host that matches vhost_pattern. $key is "
       "vhost_pattern, password, tags, configure, write or read"},
      {"default_policies.operator.$name.$key", Unit::text,
       default_into(&VhostDefaults::assign_policy),
       "An operator policy for each new virtual host that matches vhost_pattern. $key is "
       "vhost_pattern, queue_pattern, apply_to, expires, message_ttl, max_length, max_length_bytes "
       "or delivery_limit"},
      {"default_limits.vhosts.$name.$key", Unit::text, default_into(&VhostDefaults::assign_limit),
       "Limits for each new virtual host that matches pattern. $key is pattern, max_connections, "
       "max_queues, max_retained_messages, max_stored_bytes, max_publish_rate or "
       "max_publish_byte_rate"},
      {"vhost_max", Unit::none, &S::vhost_max,
       "The number of virtual hosts at which this node refuses to create more", 0, 1'000'000},
  };
}

}  // namespace warren::config::tables
