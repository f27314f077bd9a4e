#include "broker/config/sources/access_keys.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstddef>
#include <span>
#include <string>
#include <string_view>

#include "broker/base/edit_distance.h"
#include "broker/base/utf8.h"
#include "broker/config/entry.h"
#include "broker/config/sources/secret_files.h"
#include "broker/config/sources/unknown_key.h"
#include "broker/config/table.h"
#include "broker/config/values.h"

namespace warren::config {

namespace {

// A name with one of these words concerns access, however the rest is spelt.
constexpr std::string_view access_words[] = {
    "anonym",       "loopback",   "listener",     "auth_",      "authenticat", "default_user",
    "default_pass", "permission", "allow_origin", "tcp_config", "ssl",         "tls"};
// These also occur in the names that scripts and applications choose.
constexpr std::string_view common_access_words[] = {
    "secret",    "trust", "credential", "login",   "implicit_connect", "vhost",
    "interface", "_ip",   "tcp_port",   "enabled", "definitions",      "proxy"};

// Without RABBITMQ_. Applications have many variables with that prefix, so only these count.
constexpr std::string_view rabbitmq_access_variables[] = {"DEFAULT_USER", "DEFAULT_PASS",
                                                          "NODE_IP_ADDRESS"};

bool has_word(std::string_view name, std::span<const std::string_view> words) {
  std::string plain = lower(name);
  std::ranges::replace(plain, '.', '_');
  return std::ranges::any_of(words, [&](std::string_view word) { return plain.contains(word); });
}

bool is_slip_of(std::string_view written, std::string_view meant) {
  return UnknownKey{.distance = edit_distance(written, meant)}.is_near();
}

// Each of the next two returns the variable that was meant, which may be the same one, or an
// empty string.
std::string meant_warren_variable(const std::string& name, std::string_view rest) {
  std::string prefixed = fmt::format("WARREN_{}", rest);
  if (!key_of_variable(prefixed).empty() || !secret_file_key_of_variable(prefixed).empty())
    return has_word(rest, access_words) ? prefixed : "";
  const UnknownKey unknown = unknown_variable(prefixed);
  const bool is_meant =
      name == prefixed ? resembles_access_key(unknown) : is_near_access_key(unknown);
  return is_meant ? unknown.nearest : "";
}

std::string meant_rabbitmq_variable(std::string_view rest) {
  for (const std::string_view known : rabbitmq_access_variables)
    if (rest.starts_with(known) || is_slip_of(rest, known))
      return fmt::format("RABBITMQ_{}", known);
  if (rest.contains("ANONYM")) return unknown_variable(fmt::format("WARREN_{}", rest)).nearest;
  return {};
}

std::string meant_variable(const std::string& name) {
  const std::size_t end = name.find('_');
  if (end == std::string::npos) return {};
  const std::string_view prefix = std::string_view(name).substr(0, end);
  const std::string_view rest = std::string_view(name).substr(end + 1);
  if (is_slip_of(prefix, "RABBITMQ")) return meant_rabbitmq_variable(rest);
  return is_slip_of(prefix, "WARREN") ? meant_warren_variable(name, rest) : "";
}

}  // namespace

bool is_near_access_key(const UnknownKey& unknown) {
  return unknown.is_near() && (has_word(unknown.nearest, access_words) ||
                               has_word(unknown.nearest, common_access_words));
}

bool resembles_access_key(const UnknownKey& unknown) {
  return is_near_access_key(unknown) || has_word(unknown.name, access_words);
}

void refuse_misspelt_access_variables(const Entries& variables, const Entries& settings,
                                      Report& report) {
  for (const Entry& variable : variables) {
    const std::string meant = meant_variable(variable.key);
    // The first user and its password are "guest" anyway.
    if (meant.empty() || variable.value.empty() || variable.value == "guest") continue;
    const auto is_meant = [&](const Entry& one) {
      return one.key == meant || one.key == meant + "_FILE";
    };
    const auto refers_to_it = [&](const Entry& one) {
      return one.value.contains(fmt::format("$({})", variable.key));
    };
    if (std::ranges::any_of(variables, is_meant) || std::ranges::any_of(settings, refers_to_it))
      continue;
    report.problems.push_back(
        fmt::format("{}{} is refused: it is not a setting, and {}. The nearest variable is {}. "
                    "Correct the name, or remove the variable",
                    variable.place, as_utf8(variable.key), may_leave_access_open, meant));
  }
}

}  // namespace warren::config
