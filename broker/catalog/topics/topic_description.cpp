#include "broker/catalog/topics/topic_description.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "broker/catalog/arguments.h"
#include "broker/catalog/placement.h"
#include "broker/catalog/policy/effective_policy.h"
#include "broker/catalog/policy/queue_settings.h"
#include "broker/catalog/topics/requested_replicas.h"

namespace warren::catalog {

namespace {

std::string default_value_of(const TopicSettingInfo& info, const TopicDefinition& definition,
                             const TopicDefaults& defaults) {
  if (info.name == "max.message.bytes") return std::to_string(defaults.max_batch_bytes);
  // Tools raise an alert for a partition that lists fewer replicas than this.
  if (info.name == "min.insync.replicas")
    return std::to_string(reported_factor(definition, defaults.quorum));
  if (info.name == "retention.ms" && definition.default_retention_ms)
    return std::to_string(*definition.default_retention_ms);
  return std::string(info.default_value);
}

}  // namespace

std::uint32_t replication_factor(const Snapshot& catalog) {
  std::optional<std::size_t> fewest;
  catalog.for_each_group([&](const GroupInfo& group) {
    if (group.id != catalog_group_id)
      fewest = std::min(group.desired.size(), fewest.value_or(group.desired.size()));
  });
  return static_cast<std::uint32_t>(fewest.value_or(1));
}

std::uint32_t write_quorum(const Snapshot& catalog) {
  return (replication_factor(catalog) / 2) + 1;
}

std::vector<DescribedSetting> describe_settings(const TopicDefinition& definition,
                                                const TopicDefaults& defaults) {
  std::vector<DescribedSetting> all;
  for (const TopicSettingInfo& info : topic_setting_infos()) {
    const auto own = std::ranges::find(definition.settings, info.name, &TopicSetting::name);
    const std::string fallback = default_value_of(info, definition, defaults);
    if (own != definition.settings.end())
      all.push_back({&info, own->value, SettingSource::topic, fallback});
    else if (!info.is_obsolete && !info.is_later)
      all.push_back({&info, fallback, SettingSource::default_value, fallback});
  }
  return all;
}

std::vector<DescribedSetting> describe_settings(const Snapshot& catalog, const Topic& topic,
                                                const TopicDefaults& defaults) {
  std::vector<DescribedSetting> all = describe_settings(topic.definition(), defaults);
  const auto set_by_stream = [&](std::string_view name, std::uint64_t value) {
    DescribedSetting& setting =
        *std::ranges::find(all, find_topic_setting(name), &DescribedSetting::info);
    setting.value = std::to_string(value);
    setting.source = SettingSource::stream;
  };
  const QueueInfo& stream = topic.first_stream();
  const TopicSettings& own = topic.settings();
  const Arguments arguments = effective_arguments(stream, *catalog.policies());
  if (const Argument* age = find_argument(arguments, "x-max-age"); age && !own.retention_ms)
    if (const auto ms = age_in_ms(age->value)) set_by_stream("retention.ms", *ms);
  const auto bytes = queue_settings(stream, *catalog.policies()).stream->max_octets;
  if (bytes && std::cmp_not_equal(*bytes, own.retention_bytes.value_or(-1)))
    set_by_stream("retention.bytes", *bytes);
  return all;
}

}  // namespace warren::catalog
