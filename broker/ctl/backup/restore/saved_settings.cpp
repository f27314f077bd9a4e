#include "broker/ctl/backup/restore/saved_settings.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <boost/json/serialize.hpp>
#include <map>
#include <set>
#include <utility>

#include "broker/base/printable.h"
#include "broker/ctl/format.h"
#include "broker/ctl/progress.h"

namespace warren::ctl::backup {

namespace {

namespace json = boost::json;
using json_util::text_at;

using SettingValues = std::map<std::string, std::string>;

std::string setting_text(const json::value& value) {
  return value.is_string() ? std::string(value.get_string()) : json::serialize(value);
}

SettingValues values_of_topic(const json::value& topic) {
  SettingValues values;
  if (const json::object* settings = at(topic, "settings").if_object())
    for (const auto& [name, value] : *settings)
      values[std::string(name)] = setting_text(value);
  if (const json::value& ms = at(topic, "default_retention_ms");
      !ms.is_null() && !values.contains("retention.ms"))
    values["the default of retention.ms"] = setting_text(ms);
  return values;
}

SettingValues values_of_stream(const json::value& arguments) {
  SettingValues values;
  for (const char* name : {"x-max-age", "x-max-length-bytes", "x-compaction-key"})
    if (const json::value& value = at(arguments, name); !value.is_null())
      values[name] = setting_text(value);
  return values;
}

// Returns an empty text if they are equal.
std::string setting_differences(SettingValues saved, SettingValues present) {
  for (const auto& [name, value] : saved)
    present.try_emplace(name, "unset");
  std::vector<std::string> clauses;
  for (const auto& [name, value] : present)
    if (const std::string& old = saved.try_emplace(name, "unset").first->second; old != value)
      clauses.push_back(fmt::format("{} is {} instead of {}", name, value, old));
  return fmt::format("{}", fmt::join(clauses, "; "));
}

std::map<std::string, const json::value*> rows_by_name(const json::value& definitions,
                                                       const char* section,
                                                       const std::string& vhost) {
  std::map<std::string, const json::value*> rows;
  for (const json::value& row : items_at(definitions, section))
    if (text_at(row, "vhost") == vhost) rows[text_at(row, "name")] = &row;
  return rows;
}

// Returns a warning, or an empty text. A refusal does not stop the restore of the records.
std::string restore_topic_settings(const Options& options, const json::value& saved,
                                   const json::value& present) {
  const std::string vhost = text_at(present, "vhost"), name = text_at(present, "name");
  const auto has_settings = [](const json::value& topic) {
    return at(topic, "settings").is_object() && !at(topic, "settings").get_object().empty();
  };
  const bool is_recreated = at(saved, "id") != at(present, "id");
  json::value result = present;
  std::string refusal;
  if (is_recreated && has_settings(saved) && !has_settings(present) &&
      is_empty_topic(options, vhost, present)) {
    if (options.has("--dry-run"))
      return fmt::format("topic '{}' has been created again, and would get the backup's settings",
                         name);
    say(options, fmt::format("Restoring the settings of topic '{}'", printable(name)));
    const auto reply =
        call_node(options, {"POST", path_of("warren/kafka/topics", {vhost, name, "settings"}),
                            json::serialize(json::object{{"settings", at(saved, "settings")}})});
    if (reply)
      result.as_object()["settings"] = at(saved, "settings");
    else
      refusal = fmt::format(". They could not be restored: {}", reply.error().text);
  }
  const std::string differences =
      setting_differences(values_of_topic(saved), values_of_topic(result));
  if (differences.empty()) return "";
  return fmt::format(
      "topic '{}' {} settings that differ from the backup's: {}{}. Change them with 'warrenctl "
      "configure_kafka_topic'{}",
      name, is_recreated ? "has been created again, with" : "keeps", differences, refusal,
      is_recreated ? ", or replace the topic with 'warrenctl restore --topic'" : "");
}

}  // namespace

Checked<std::vector<std::string>> restore_settings(const Options& options, const json::value& saved,
                                                   const RestorePlan& plan,
                                                   const Selection& selection) {
  std::vector<std::string> warnings;
  if (!selection.vhost || (selection.to_queue && selection.to_queue != selection.queue))
    return warnings;
  const auto present = call_node(options, {"GET", "/api/definitions?queue_ids=true", ""});
  if (!present) return std::unexpected(present.error());
  const std::string vhost = target_vhost_of(selection);
  const auto queues = rows_by_name(present->body, "queues", vhost);
  const auto topics = rows_by_name(present->body, "warren_topics", vhost);
  std::set<std::string> streams;
  for (const auto& [id, to] : plan.destinations) {
    if (!to.stream_arguments.is_object() || to.is_secondary) continue;
    streams.insert(to.name);
    if (!queues.contains(to.name)) continue;
    const std::string differences =
        setting_differences(values_of_stream(to.stream_arguments),
                            values_of_stream(at(*queues.at(to.name), "arguments")));
    if (!differences.empty())
      warnings.push_back(fmt::format(
          "stream '{}' keeps arguments that differ from the backup's: {}", to.name, differences));
  }
  const auto is_restored = [&](const std::string& stream) { return streams.contains(stream); };
  for (const auto& [name, topic] : rows_by_name(saved, "warren_topics", *selection.vhost)) {
    if (std::ranges::none_of(streams_of(*topic), is_restored)) continue;
    // An export has no row for a plain stream without settings.
    const bool is_plain_stream = at(*topic, "partitions").is_null() && queues.contains(name);
    if (!topics.contains(name) && !is_plain_stream) continue;
    const json::value row =
        topics.contains(name) ? *topics.at(name) : json::object{{"vhost", vhost}, {"name", name}};
    if (std::string warning = restore_topic_settings(options, *topic, row); !warning.empty())
      warnings.push_back(std::move(warning));
  }
  return warnings;
}

bool is_empty_topic(const Options& options, const std::string& vhost, const json::value& topic) {
  return std::ranges::all_of(streams_of(topic), [&](const std::string& stream) {
    const auto bounds = call_node(
        options, {"GET", path_of("warren/backup/streams", {vhost, stream, "bounds"}), ""});
    return bounds && at(bounds->body, "first") == at(bounds->body, "end");
  });
}

}  // namespace warren::ctl::backup
