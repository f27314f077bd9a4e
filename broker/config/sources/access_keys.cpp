#include "broker/config/sources/access_keys.h"

#include <fmt/format.h>

#include <algorithm>
#include <cctype>
#include <cstddef>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include "broker/base/edit_distance.h"
#include "broker/base/utf8.h"
#include "broker/config/entry.h"
#include "broker/config/ip_network.h"
#include "broker/config/sources/secret_files.h"
#include "broker/config/sources/unknown_key.h"
#include "broker/config/table.h"
#include "broker/config/values.h"

namespace warren::config {

namespace {

// A name with one of these words concerns access, however the rest is spelt.
constexpr std::string_view access_words[] = {
    "anonym",       "loopback",     "listener",   "auth_",        "authenticat",
    "default_user", "default_pass", "permission", "allow_origin", "tcp_config",
    "ssl",          "tls",          "listen_ip_", "listen_addr",  "listen_host"};
// These name the address of a port. "_ip" alone would also match that of a pod or a client.
constexpr std::string_view address_words[] = {
    "tcp_ip_",  "tcp_addr", "tcp_host",  "management_ip_", "prometheus_ip_",
    "amqp_ip_", "mqtt_ip_", "stomp_ip_", "stream_ip_",     "kafka_ip_"};
// These also occur in the names that scripts and applications choose.
constexpr std::string_view common_access_words[] = {
    "secret",    "trust", "credential", "login",   "implicit_connect", "vhost",
    "interface", "_ip",   "tcp_port",   "enabled", "definitions",      "proxy"};

// Applications have many variables that begin with RABBITMQ_, so only the next two lists count.
constexpr std::pair<std::string_view, std::string_view> rabbitmq_access_variables[] = {
    {"default_user", "DEFAULT_USER"},
    {"default_pass", "DEFAULT_PASS"},
    {"node_ip_", "NODE_IP_ADDRESS"}};
constexpr std::string_view broker_only_words[] = {"anonym", "loopback", "tcp_ip_", "management_ip_",
                                                  "prometheus_ip_"};

constexpr std::pair<std::string_view, std::string_view> other_spellings[] = {
    {"anon", "anonymous"}, {"password", "pass"}, {"passwd", "pass"},     {"pwd", "pass"},
    {"pw", "pass"},        {"usr", "user"},      {"mgmt", "management"}, {"bind", "ip"}};
// Long enough that no other word is a slip of one.
constexpr std::string_view long_words[] = {"anonymous", "loopback",   "listeners", "listener",
                                           "default",   "management", "prometheus"};

bool is_slip_of(std::string_view written, std::string_view meant) {
  return UnknownKey{.distance = edit_distance(written, meant)}.is_near();
}

std::string_view usual_spelling(std::string_view word) {
  for (const auto& [other, usual] : other_spellings)
    if (word == other) return usual;
  for (const std::string_view known : long_words)
    if (word.size() + 1 >= known.size() && is_slip_of(word, known)) return known;
  return word;
}

// "MQTT.allow_anon" becomes "mqtt_allow_anonymous_".
std::string plain_name(std::string_view name) {
  std::string written = lower(name), plain;
  std::ranges::replace(written, '.', '_');
  for (const std::string_view word : split(written, '_'))
    plain += fmt::format("{}_", usual_spelling(word));
  return plain;
}

bool has_word(std::string_view name, std::span<const std::string_view> words) {
  const std::string plain = plain_name(name);
  return std::ranges::any_of(words, [&](std::string_view word) { return plain.contains(word); });
}

bool is_variable(const std::string& name) {
  return !key_of_variable(name).empty() || !secret_file_key_of_variable(name).empty();
}

// Compares the name after correcting each of its words.
std::string nearest_variable(std::string_view rest) {
  std::string name = environment_name(plain_name(rest));
  name.pop_back();
  if (is_variable(name)) return name;
  if (name.ends_with("_IP"))
    for (const char* ending : {"_TCP_IP", "_LISTENERS_TCP_DEFAULT"})
      if (std::string full = name.substr(0, name.rfind('_')) + ending; is_variable(full))
        return full;
  return unknown_variable(name).nearest;
}

// Each of the next three returns the variable that was meant, which may be the same one, or an
// empty string.
std::string meant_warren_variable(const std::string& name, std::string_view rest) {
  std::string prefixed = fmt::format("WARREN_{}", rest);
  const bool has_access_word = has_word(rest, access_words) || has_word(rest, address_words);
  if (is_variable(prefixed)) return has_access_word ? prefixed : "";
  if (plain_name(rest).starts_with("node_ip_")) return "RABBITMQ_NODE_IP_ADDRESS";
  const UnknownKey unknown = unknown_variable(prefixed);
  if (is_near_access_key(unknown)) return unknown.nearest;
  return name == prefixed && has_access_word ? nearest_variable(rest) : "";
}

std::string meant_rabbitmq_variable(std::string_view rest) {
  for (const auto& [start, known] : rabbitmq_access_variables)
    if (plain_name(rest).starts_with(start) || is_slip_of(rest, known))
      return fmt::format("RABBITMQ_{}", known);
  // MANAGEMENT_BIND_IP is one of Bitnami's variables.
  if (!has_word(rest, broker_only_words) || rest == "MANAGEMENT_BIND_IP") return {};
  return nearest_variable(rest);
}

// A whole file of restrictions would be missed.
std::string meant_file_variable(const std::string& name) {
  // The last one is Bitnami's name.
  if (name == "WARREN_CONFIG" || name.starts_with("RABBITMQ_CONFIG_FILE") ||
      name == "RABBITMQ_CONF_FILE")
    return {};
  if (is_slip_of(name, "WARREN_CONFIG") || name == "WARREN_CONFIG_FILE") return "WARREN_CONFIG";
  return is_slip_of(name, "RABBITMQ_CONFIG_FILE") ? "RABBITMQ_CONFIG_FILE" : "";
}

std::string meant_variable(std::string name) {
  for (char& letter : name)
    letter = letter == '.' || letter == '-'
                 ? '_'
                 : static_cast<char>(std::toupper(static_cast<unsigned char>(letter)));
  const std::size_t end = name.find('_');
  if (end == std::string::npos) return {};
  const std::string_view prefix = std::string_view(name).substr(0, end);
  const std::string_view rest = std::string_view(name).substr(end + 1);
  if (is_slip_of(prefix, "RABBITMQ")) return meant_rabbitmq_variable(rest);
  return is_slip_of(prefix, "WARREN") ? meant_warren_variable(name, rest) : "";
}

bool restricts_nothing(const Entry& variable) {
  const std::string value = lower(variable.value);
  if (plain_name(variable.key).contains("loopback"))
    return value.empty() || value == "none" || value == "false" || value == "[]";
  // The first user and its password are "guest" anyway.
  return value.empty() || variable.value == "guest" || value == "0.0.0.0" || value == "::";
}

}  // namespace

bool is_near_access_key(const UnknownKey& unknown) {
  return (unknown.is_near() || plain_name(unknown.name) == plain_name(unknown.nearest)) &&
         (has_word(unknown.nearest, access_words) ||
          has_word(unknown.nearest, common_access_words));
}

bool resembles_access_key(const UnknownKey& unknown, std::string_view value) {
  const bool is_about_port =
      split(unknown.name, '.').front() == split(unknown.nearest, '.').front() ||
      unknown.name.contains("listen");
  return is_near_access_key(unknown) || has_word(unknown.name, access_words) ||
         (is_about_port && IpNetwork::parse(value).has_value());
}

void refuse_misspelt_access_variables(const Entries& variables, const Entries& settings,
                                      Report& report) {
  for (const Entry& variable : variables) {
    const std::string file = meant_file_variable(variable.key);
    const std::string meant = file.empty() ? meant_variable(variable.key) : file;
    if (meant.empty() || restricts_nothing(variable)) continue;
    const auto is_meant = [&](const Entry& one) {
      return one.key == meant || one.key == meant + "_FILE";
    };
    const auto refers_to_it = [&](const Entry& one) {
      return one.value.contains(fmt::format("$({})", variable.key));
    };
    // The image sets the variable for its own file.
    if ((file.empty() && std::ranges::any_of(variables, is_meant)) ||
        std::ranges::any_of(settings, refers_to_it))
      continue;
    report.problems.push_back(
        fmt::format("{}{} is refused: it is not a setting, and {}. The nearest variable is {}. "
                    "Correct the name, or remove the variable",
                    variable.place, as_utf8(variable.key), may_leave_access_open, meant));
  }
}

}  // namespace warren::config
