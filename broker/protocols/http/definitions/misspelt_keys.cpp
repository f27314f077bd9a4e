#include "broker/protocols/http/definitions/misspelt_keys.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cctype>
#include <span>

#include "broker/base/edit_distance.h"
#include "broker/json/fields.h"
#include "broker/protocols/http/definitions/definition_json.h"
#include "broker/protocols/http/definitions/saved_topics.h"

namespace warren::http {

namespace {

// An entry that lacks a required key is refused anyway. Unused places are empty.
struct OptionalKeys {
  std::string_view section;
  std::array<std::string_view, 7> keys;
};
constexpr OptionalKeys optional_entry_keys[] = {
    {"vhosts",
     {"limits", "metadata", "description", "tags", "default_queue_type", "defaultqueuetype",
      "protected_from_deletion"}},
    {"users", {"password", "password_hash", "hashing_algorithm", "tags", "limits", "permissions"}},
    {"policies", {"apply-to", "priority"}},
    {"exchanges", {"type", "durable", "auto_delete", "internal", "arguments"}},
    {"queues", {"durable", "auto_delete", "arguments"}},
    {saved_topics_section, {"settings", "partitions"}},
    // "destination" is required, but must not count as an abbreviation.
    {"bindings", {"destination", "destination_type", "routing_key", "arguments"}},
};

std::string bare_key(std::string_view key) {
  std::string letters;
  for (const unsigned char letter : key)
    if (letter != '-' && letter != '_') letters += static_cast<char>(std::tolower(letter));
  return letters;
}

// Both are bare keys. An abbreviation may keep the plural's "s", as "args" does.
bool resembles(std::string_view given, std::string_view key) {
  constexpr std::size_t shortest_abbreviation = 3;
  if (edit_distance(given, key) <= 2) return true;
  if (given.ends_with('s')) given.remove_suffix(1);
  return given.size() >= shortest_abbreviation && key.contains(given);
}

std::string misspelt_key_among(std::span<const std::string_view> keys,
                               const boost::json::object& entry) {
  for (const std::string_view missing : keys) {
    if (missing.empty() || entry.contains(missing)) continue;
    for (const auto& member : entry)
      if (const std::string_view given = member.key();
          std::ranges::count(keys, given) == 0 && resembles(bare_key(given), bare_key(missing)))
        return fmt::format(R"(its key "{:.100}" is unknown: write "{}", or remove it)", given,
                           missing);
  }
  return {};
}

}  // namespace

std::string misspelt_key_fault(std::string_view section, const boost::json::object& entry) {
  if (section == "parameters") {
    const boost::json::object* value = json_util::member(entry, "value").if_object();
    const bool is_policy = json_util::text_at(entry, "component") == operator_policy_component;
    return is_policy && value != nullptr ? misspelt_key_fault("policies", *value) : "";
  }
  const auto* row = std::ranges::find(optional_entry_keys, section, &OptionalKeys::section);
  if (row == std::ranges::end(optional_entry_keys)) return {};
  if (const auto* metadata = json_util::member(entry, "metadata").if_object();
      metadata != nullptr && section == "vhosts")
    if (std::string fault = misspelt_key_among(row->keys, *metadata); !fault.empty()) return fault;
  return misspelt_key_among(row->keys, entry);
}

}  // namespace warren::http
