#include "broker/migration/kafka/kafka_preflight.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "broker/migration/kafka/committed_batches.h"
#include "broker/migration/kafka/partition_reader.h"
#include "broker/migration/kafka/source_inventory.h"
#include "broker/migration/kafka/topic_destination.h"

namespace warren::migration {

namespace {

constexpr std::size_t max_shown_idle_ids = 100;  // Flink takes a new id for each checkpoint
constexpr std::chrono::milliseconds max_estimate_wait{15'000};  // for Kafka's quota

struct NeededRoom {
  std::uint64_t bytes = 0, queues = 0;
};

std::vector<std::string> shortages_of(const KafkaPlan& plan, const json::value& status,
                                      NeededRoom needed) {
  std::vector<std::string> shortages;
  if (const auto free = count_at(status, "free_queues"); free && needed.queues > *free)
    shortages.push_back(fmt::format("The partitions need {}, but max-queues leaves {}.",
                                    quantity(needed.queues, "queue"), *free));
  const json::value limits = plan.destination.get("warren/storage-limits").value_or(nullptr);
  for (const json::value& row : items_of(limits)) {
    const std::uint64_t limit = count_at(row, "max_stored_bytes").value_or(UINT64_MAX);
    const std::uint64_t free = limit - std::min(limit, count_at(row, "stored_bytes").value_or(0));
    if (text_at(row, "vhost") == plan.vhost && needed.bytes > free)
      shortages.push_back(fmt::format("The topics need {} bytes, but max-stored-bytes leaves {}.",
                                      needed.bytes, free));
  }
  const json::array nodes = items_of(plan.destination.get("nodes").value_or(nullptr));
  for (const json::value& node : nodes) {
    const std::uint64_t share =
        needed.bytes * count_at(status, "replicas").value_or(1) / nodes.size();
    const std::uint64_t free = count_at(node, "disk_free").value_or(UINT64_MAX);
    const std::uint64_t usable =
        free - std::min(free, count_at(node, "disk_free_limit").value_or(0));
    if (share > usable)
      shortages.push_back(
          fmt::format("Node {} needs about {} bytes of disk, but has {} above its disk_free_limit.",
                      text_at(node, "name"), share, usable));
  }
  return shortages;
}

std::uint64_t bytes_already_copied(const KafkaPlan& plan, const TopicCopy& topic) {
  const auto listed = plan.destination.get(
      fmt::format("warren/kafka/topics/{}/{}", escaped(plan.vhost), escaped(topic.name)));
  return listed ? count_at(*listed, "bytes").value_or(0) : 0;
}

std::uint64_t offsets_of(const PartitionCopy& partition) {
  return partition.end - std::min(partition.end, partition.start);
}

// Brokers list only their local segments, so the size of an offset is taken from one fetch.
Outcome<> estimate_tiered_sizes(PartitionReader& source, const TopicCopy& topic,
                                std::map<std::int32_t, std::uint64_t>& sizes) {
  const auto longest = std::ranges::max_element(topic.partitions, {}, offsets_of);
  if (longest == topic.partitions.end() || longest->stable_end <= longest->start) return {};
  const auto fetched = source.fetch(topic, *longest, longest->start);
  if (!fetched) return without_value(fetched);
  CommittedBatches committed(*fetched, longest->start);
  std::uint64_t bytes = 0;
  for (auto batch = committed.next(); batch && *batch; batch = committed.next())
    bytes += (*batch)->bytes.size();
  if (bytes == 0) return fault("its first fetch has no committed record");
  const std::uint64_t sampled = committed.position() - longest->start;
  for (const PartitionCopy& one : topic.partitions)
    sizes[one.index] = std::max(sizes[one.index], offsets_of(one) * ((bytes / sampled) + 1));
  return {};
}

void warn_of_size_limits(const std::string& topic, const TopicDestination::Definition& definition,
                         std::uint64_t bytes, KafkaFindings& findings) {
  if (bytes > definition.max_bytes)
    findings.note(
        fmt::format("Topic '{}' has a partition of {} bytes, but retention.bytes or a policy lets "
                    "Warren keep only the newest {}. Its groups must read the rest in Kafka.",
                    topic, bytes, definition.max_bytes));
  if (bytes >= definition.max_compacted_bytes)
    findings.note(
        fmt::format("Topic '{}' has a partition of {} bytes, but Warren refuses its producers from "
                    "{} on. Raise max-length-bytes in the operator policy.",
                    topic, bytes, definition.max_compacted_bytes));
}

void show_omissions(const KafkaPlan& plan, const SourceInventory& inventory) {
  plan.inform("Kafka is only read. The command can be killed and run again at any time.");
  plan.inform("Warren refuses producers of these topics until the migration is done.");
  plan.inform(
      "Users, ACLs and quotas are not copied. Create users and permissions in Warren, also for "
      "the logins that Kafka cannot list: those without SCRAM.");
  for (const std::string& user : inventory.users)
    plan.inform(fmt::format("  User '{}'", user));
  for (const std::string& acl : inventory.acls.descriptions)
    plan.inform("  ACL: " + acl);
  if (!inventory.acls.commands.empty())
    plan.inform("Once the users exist, these commands grant what the ACLs allow, except as noted:");
  for (const std::string& command : inventory.acls.commands)
    plan.inform("  " + command);
}

void show_transactional_ids(const KafkaPlan& plan, KafkaClient& client) {
  const auto ids = list_transactional_ids(client);
  if (ids && ids->empty()) return;
  plan.inform(
      "Transactional ids are not copied. A job that has saved a transaction, as Flink does in a "
      "savepoint, cannot commit it in Warren.");
  if (!ids) return plan.inform(fmt::format("  They cannot be listed: {}.", ids.error()));
  std::size_t idle = 0;
  for (const auto& [id, is_open] : *ids)
    if (is_open || ++idle <= max_shown_idle_ids)
      plan.inform(fmt::format("  Transactional id '{}'{}", id, is_open ? " (open)" : ""));
  if (idle > max_shown_idle_ids)
    plan.inform(fmt::format("  {} more without an open transaction", idle - max_shown_idle_ids));
}

}  // namespace

Outcome<bool> show_kafka_plan(const KafkaPlan& plan, KafkaClient& client, TopicCopies& topics,
                              const SourceGroups& groups, KafkaFindings& findings) {
  const TopicDestination destination(plan);
  const Outcome<json::value> status = destination.status();
  if (!status) return std::unexpected(status.error());
  Outcome<SourceInventory> inventory = take_source_inventory(client, plan, topics);
  if (!inventory) return std::unexpected(inventory.error());
  std::map<std::string, TopicDestination::Definition> definitions;
  PartitionReader source(client, plan, std::min(plan.retry_time, max_estimate_wait));
  for (TopicCopy& topic : viable(topics)) {
    auto definition = destination.define(topic, true);
    if (!definition) return std::unexpected(definition.error());
    definitions[topic.name] = *std::move(definition);
    if (!topic.settings.is_tiered) continue;
    if (const Outcome<> read = estimate_tiered_sizes(source, topic, inventory->bytes[topic.name]);
        !read)
      findings.note(fmt::format("The size of topic '{}' omits its remote storage: {}.", topic.name,
                                read.error()));
  }

  plan.inform(fmt::format("Plan: copy from Kafka at {}:{} into vhost '{}'", plan.from.host,
                          plan.from.port, plan.vhost));
  NeededRoom needed;
  for (const TopicCopy& topic : viable(topics)) {
    const TopicDestination::Definition& definition = definitions[topic.name];
    const std::uint64_t partitions = topic.partitions.size();
    std::uint64_t offsets = 0, bytes = 0;
    for (const PartitionCopy& partition : topic.partitions) {
      offsets += offsets_of(partition);
      bytes += inventory->bytes[topic.name][partition.index];
    }
    plan.inform(fmt::format("  Topic '{}': {}, {}, {}{} bytes{}", topic.name,
                            quantity(partitions, "partition"), quantity(offsets, "offset"),
                            topic.settings.is_tiered ? "about " : "",
                            inventory->is_complete ? std::to_string(bytes) : "?",
                            definition.is_resumed ? " (resumed)" : ""));
    if (definition.is_resumed) bytes -= std::min(bytes, bytes_already_copied(plan, topic));
    needed.bytes += bytes;
    needed.queues += partitions - std::min(partitions, definition.existing_partitions);
  }
  for (const auto& [name, group] : groups)
    if (!group.offsets.empty())
      plan.inform(fmt::format("  Group '{}': offsets in {}", name,
                              quantity(group.offsets.size(), "topic")));
  show_omissions(plan, *inventory);
  show_transactional_ids(plan, client);

  for (const auto& [name, definition] : definitions) {
    findings.add(topics.at(name), definition);
    std::uint64_t largest = 0;
    for (const auto& [index, bytes] : inventory->bytes[name])
      largest = std::max(largest, bytes);
    warn_of_size_limits(name, definition, largest, findings);
  }
  findings.add(topics, groups);
  findings.add(*inventory);
  if (topics.empty() && plan.topics) findings.add_problem("No topic matches --topics.");
  if (!flag_at(*status, "enabled"))
    findings.note("Kafka's clients cannot connect to Warren until you set kafka.enabled.");
  const std::vector<std::string> shortages = shortages_of(plan, *status, needed);
  for (const std::string& text : shortages)
    findings.note(text);
  return shortages.empty();
}

}  // namespace warren::migration
