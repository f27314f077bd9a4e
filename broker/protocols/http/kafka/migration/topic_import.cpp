#include "broker/protocols/http/kafka/migration/topic_import.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>
#include <variant>

#include "broker/catalog/policy/queue_settings.h"
#include "broker/catalog/topics/migration_marks.h"
#include "broker/catalog/topics/requested_replicas.h"
#include "broker/catalog/topics/topic_description.h"
#include "broker/catalog/topics/topic_directory.h"
#include "broker/catalog/topics/topic_editor.h"
#include "broker/json/fields.h"
#include "broker/protocols/kafka/handlers/topics/topic_planner.h"

namespace warren::http {

namespace {

class TopicImporter {
 public:
  using Step = std::expected<void, std::string>;

  TopicImporter(const catalog::Snapshot& catalog, const config::Settings& node,
                const SourceTopic& wanted, std::uint64_t now_ms)
      : catalog_(catalog),
        wanted_(wanted),
        defaults_{catalog::write_quorum(catalog),
                  std::min<std::uint64_t>(node.kafka_max_request_size, node.max_message_size)},
        planner_(catalog, wanted.vhost, node, defaults_, kafka::has_external_users(node.auth)),
        now_ms_(now_ms) {}

  Step create() {
    planner_.create({.name = wanted_.name,
                     .partitions = partition_count(),
                     .replication_factor = static_cast<std::int16_t>(choose_factor())});
    if (Step planned = take_planned(); !planned) return planned;
    auto& definition = std::get<catalog::CreateTopic>(result_.commands.back()).definition;
    catalog::AlterTopic change{.set = differences_from(definition)};
    add_marks(change);
    definition.settings = catalog::altered_settings(definition.settings, change);
    find_limits(definition, nullptr);
    return {};
  }

  Step update(const catalog::Topic& topic) {
    const catalog::TopicDefinition& definition = topic.definition();
    const bool is_resumed =
        catalog::migration_mark(definition, catalog::migration_source_mark) == wanted_.source;
    catalog::AlterTopic change{wanted_.vhost, wanted_.name, topic.id(),
                               differences_from(definition)};
    if (is_resumed && !catalog::is_being_copied(definition)) {
      for (const catalog::TopicSetting& setting : std::exchange(change.set, {}))
        result_.notes.emplace_back(
            fmt::format("{} is '{}' in Kafka, but settings are not copied after the cutover",
                        setting.name, setting.value));
    } else if (topic.partition_count() > wanted_.partitions) {
      return std::unexpected(fmt::format("it has {} partitions instead of {}. Delete it there",
                                         topic.partition_count(), wanted_.partitions));
    }
    if (!is_resumed) {
      result_.notes.emplace_back("it exists without records, and gets Kafka's settings");
      add_marks(change);
      change.set.push_back(catalog::factor_setting(choose_factor()));
      change.erased.push_back(catalog::assignment_setting({}).name);
    }
    if (wanted_.has_diverged) change.set.push_back({catalog::migration_diverged_mark, "true"});
    catalog::TopicDefinition altered = definition;
    altered.settings = catalog::altered_settings(definition.settings, change);
    if (!change.set.empty()) result_.commands.emplace_back(std::move(change));
    if (topic.partition_count() < wanted_.partitions) {
      planner_.extend({.name = wanted_.name, .count = partition_count()});
      if (Step planned = take_planned(); !planned) return planned;
    }
    find_limits(altered, &topic);
    return {};
  }

  TopicImport take() { return std::move(result_); }

 private:
  std::int32_t partition_count() const {
    return static_cast<std::int32_t>(std::min<std::uint64_t>(wanted_.partitions, INT32_MAX));
  }

  std::uint32_t choose_factor() {
    const std::uint32_t replicas = catalog::replication_factor(catalog_);
    if (wanted_.replication_factor <= replicas)
      return static_cast<std::uint32_t>(wanted_.replication_factor);
    result_.notes.emplace_back(
        fmt::format("it gets {} replicas instead of {}", replicas, wanted_.replication_factor));
    return replicas;
  }

  // REQUIRES: the planner has accepted the number of partitions.
  void find_limits(const catalog::TopicDefinition& definition, const catalog::Topic* existing) {
    const auto config = catalog::make_topic_config(definition, {});
    const auto lower = [](std::uint64_t& limit, const auto& other) {
      limit = std::min(limit, other.value_or(limit));
    };
    for (std::uint32_t number = 0; number < wanted_.partitions; ++number) {
      catalog::QueueInfo stream{.vhost = wanted_.vhost,
                                .name = catalog::partition_name(wanted_.name, number),
                                .durable = true,
                                .arguments = {{"x-queue-type", "longstr", "stream"}}};
      if (existing != nullptr && existing->partition(number) != nullptr)
        stream = *existing->partition(number);
      stream.topic = config;
      if (const auto retention = catalog::queue_settings(stream, *catalog_.policies()).stream) {
        lower(result_.max_bytes, retention->max_octets);
        lower(result_.max_age_ms, retention->max_age_ms);
      }
      lower(result_.max_compacted_bytes,
            catalog::compacted_topic_limit(stream, *catalog_.policies()));
    }
  }

  Step take_planned() {
    kafka::TopicChange change = std::move(planner_.take().changes.front());
    if (!change) return std::unexpected(change.error().message.value_or("it is invalid"));
    result_.commands.push_back(*std::move(change));
    return {};
  }

  void add_marks(catalog::AlterTopic& change) const {
    change.set.push_back({catalog::migration_source_mark, wanted_.source});
    change.set.push_back({catalog::migration_began_mark, std::to_string(now_ms_)});
    change.set.push_back({catalog::migration_copying_mark, "true"});
  }

  // A broker's default becomes a setting of the topic only if Warren would behave differently.
  std::vector<catalog::TopicSetting> differences_from(const catalog::TopicDefinition& definition) {
    std::vector<catalog::TopicSetting> settings;
    if (const boost::json::object* own = wanted_.settings.if_object())
      for (const auto& one : *own)
        settings.push_back({std::string(one.key()), json_util::text_at(*own, one.key())});
    for (const auto& current : catalog::describe_settings(definition, defaults_)) {
      const std::string name(current.info->name);
      const auto* value = json_util::member(wanted_.inherited, name).if_string();
      if (value != nullptr && *value != current.value && !current.info->effect.empty() &&
          name != "min.insync.replicas")
        settings.push_back({name, std::string(*value)});
    }
    std::erase_if(settings, [&](const catalog::TopicSetting& setting) {
      return std::ranges::count(definition.settings, setting) > 0 || !accept(setting);
    });
    return settings;
  }

  bool accept(const catalog::TopicSetting& setting) {
    if (const auto valid = catalog::check_topic_settings({&setting, 1}, defaults_.quorum); !valid) {
      result_.omitted.emplace_back(valid.error().text);
      return false;
    }
    if (catalog::parse_topic_settings({&setting, 1}).max_batch_bytes <= defaults_.max_batch_bytes)
      return true;
    result_.omitted.emplace_back(
        fmt::format("max.message.bytes is {}, but kafka.max_request_size and max_message_size "
                    "allow {}",
                    setting.value, defaults_.max_batch_bytes));
    return false;
  }

  const catalog::Snapshot& catalog_;
  const SourceTopic& wanted_;
  const catalog::TopicDefaults defaults_;
  kafka::TopicPlanner planner_;
  const std::uint64_t now_ms_;
  TopicImport result_;
};

}  // namespace

std::expected<TopicImport, std::string> plan_topic_import(const catalog::Snapshot& catalog,
                                                          const config::Settings& node,
                                                          const SourceTopic& wanted,
                                                          std::uint64_t now_ms) {
  TopicImporter importer(catalog, node, wanted, now_ms);
  const auto topic = catalog::find_topic(catalog, wanted.vhost, wanted.name);
  const TopicImporter::Step planned = topic ? importer.update(*topic) : importer.create();
  if (!planned) return std::unexpected(planned.error());
  return importer.take();
}

}  // namespace warren::http
