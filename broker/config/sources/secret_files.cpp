#include "broker/config/sources/secret_files.h"

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>
#include <utility>

#include "broker/base/secrets.h"
#include "broker/config/rabbitmq/rules.h"
#include "broker/config/sources/access_keys.h"
#include "broker/config/sources/config_files.h"
#include "broker/config/sources/unknown_key.h"
#include "broker/config/table.h"

namespace warren::config {

namespace {

constexpr std::string_view secret_file_suffix = "_file";

bool is_secret_setting(std::string_view key) {
  if (!is_secret_name(key)) return false;
  if (find_setting(key) != nullptr) return true;
  const Rule* alias = find_rule(key_rules(), key);
  return alias != nullptr && !alias->key.empty();
}

// The secret setting whose file `key` names, or empty. cluster.secret_file is a setting itself,
// because it is read later.
std::string secret_of_file_key(std::string_view key) {
  if (!key.ends_with(secret_file_suffix)) return {};
  if (const Setting* own = find_setting(key); own != nullptr && own->key == key) return {};
  key.remove_suffix(secret_file_suffix.size());
  return is_secret_setting(key) ? std::string(key) : "";
}

// As in a variable, quotes and $(…) have no meaning in the file.
void add_secret(Entries& entries, std::string key, const Entry& source, Report& report) {
  if (auto text = read_value_file(source.value))
    entries.push_back({std::move(key), *std::move(text), source.place, Origin::variable});
  else
    report.problems.push_back(fmt::format("{}{}: {}", source.place, source.key, text.error()));
}

}  // namespace

Parsed<std::string> read_value_file(const std::string& path) {
  const auto file = read_config_file(path);
  if (!file) return std::unexpected(file.error());
  std::string text = plain_text(file->text);
  text.erase(text.find_last_not_of('\n') + 1);
  if (text.empty()) return std::unexpected(path + " is empty");
  return text;
}

std::string secret_file_key_of_variable(std::string_view name) {
  if (!name.ends_with("_FILE")) return {};
  std::string key = key_of_variable(name.substr(0, name.size() - secret_file_suffix.size()));
  return is_secret_name(key) ? key.append(secret_file_suffix) : "";
}

Entries read_credentials(const Environment& environment, Report& report) {
  const auto directory = environment.find("CREDENTIALS_DIRECTORY");
  if (directory == environment.end() || directory->second.empty()) return {};
  const auto paths = files_like(directory->second, "*");
  if (!paths) {
    report.problems.push_back("environment CREDENTIALS_DIRECTORY: " + paths.error());
    return {};
  }
  Entries entries;
  for (const std::string& path : *paths) {
    const std::string key = std::filesystem::path(path).filename();
    if (is_secret_setting(key)) {
      add_secret(entries, key, {key, path, "credential "}, report);
    } else if (const UnknownKey unknown = unknown_key("", key);
               is_secret_setting(unknown.nearest) && is_near_access_key(unknown)) {
      report.problems.push_back(
          fmt::format("credential {} is refused: it is not a setting, and {}. Rename it to {}",
                      unknown.name, may_leave_access_open, unknown.nearest));
    }
  }
  return entries;
}

void read_secret_files(Entries& entries, Report& report) {
  Entries read;
  for (auto entry = entries.begin(); entry != entries.end(); ++entry) {
    std::string key = secret_of_file_key(entry->key);
    const auto overrides = [&](const Entry& later) {
      return later.key == key || later.key == entry->key;
    };
    if (key.empty())
      read.push_back(std::move(*entry));
    else if (std::none_of(entry + 1, entries.end(), overrides))
      add_secret(read, std::move(key), *entry, report);
  }
  entries = std::move(read);
}

}  // namespace warren::config
