#include "broker/migration/kafka/source_inventory.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <span>
#include <string_view>

namespace warren::migration {

namespace {

// In each of these enumerations, 0 means unknown and 1 matches any value.
constexpr std::uint8_t acl_first_value = 2, acl_allows = 3, acl_prefixed = 4;
constexpr auto acl_resources = std::to_array<std::string_view>(
    {"topic", "group", "cluster", "transactional id", "delegation token", "user"});
constexpr auto acl_operations = std::to_array<std::string_view>(
    {"All", "Read", "Write", "Create", "Delete", "Alter", "Describe", "ClusterAction",
     "DescribeConfigs", "AlterConfigs", "IdempotentWrite", "CreateTokens", "DescribeTokens"});

std::string acl_word(std::span<const std::string_view> words, std::uint8_t value) {
  const auto index = static_cast<std::uint8_t>(value - acl_first_value);
  return index < words.size() ? std::string(words[index]) : fmt::format("number {}", value);
}

std::string acl_text(const ListedAcls::Resource& resource, const ListedAcls::Acl& acl) {
  return fmt::format("{} {} {} on {} '{}{}' from host {}",
                     acl.permission == acl_allows ? "allow" : "deny", acl.principal,
                     acl_word(acl_operations, acl.operation),
                     acl_word(acl_resources, resource.type), resource.name,
                     resource.pattern == acl_prefixed ? "*" : "", acl.host);
}

// A broker lists the files of all topics, whatever their ACLs are.
Outcome<> read_sizes(KafkaClient& client, SourceInventory& inventory) {
  inventory.is_complete = !client.contact().lacks(SizesQuery::api);
  if (!inventory.is_complete) return {};
  for (const auto& [broker, address] : client.brokers()) {
    const auto reply = client.ask(broker, SizesQuery());
    if (!reply) return without_value(reply);
    inventory.is_complete &= reply->error == KafkaError::none && !reply->directories.empty();
    for (const auto& directory : reply->directories)
      for (const auto& topic : directory.topics)
        for (const auto& one : topic.partitions) {
          std::uint64_t& bytes = inventory.bytes[topic.name][one.index];
          if (one.size_bytes > 0)
            bytes = std::max(bytes, static_cast<std::uint64_t>(one.size_bytes));
        }
  }
  return {};
}

Outcome<> read_acls(KafkaConnection& broker, SourceInventory& inventory) {
  if (broker.lacks(AclsQuery::api)) return {};
  const auto reply = broker.ask(AclsQuery());
  if (!reply) return without_value(reply);
  if (reply->error != KafkaError::none)
    inventory.is_complete = reply->error == KafkaError::security_disabled;
  for (const ListedAcls::Resource& resource : reply->resources)
    for (const ListedAcls::Acl& acl : resource.acls)
      inventory.acls.push_back(acl_text(resource, acl));
  std::ranges::sort(inventory.acls);
  return {};
}

Outcome<> read_scram_users(KafkaConnection& broker, SourceInventory& inventory) {
  if (broker.lacks(UsersQuery::api)) return {};
  UsersQuery query;
  query.users.emplace();  // with null, Kafka does not answer a user who lacks the permission
  const auto reply = broker.ask(query);
  if (!reply) return without_value(reply);
  for (const auto& user : reply->users)
    inventory.users.push_back(user.name);
  std::ranges::sort(inventory.users);
  return {};
}

}  // namespace

Outcome<SourceInventory> take_source_inventory(KafkaClient& client, const KafkaPlan& plan,
                                               const TopicCopies& visible) {
  SourceInventory inventory;
  Outcome<> read = read_sizes(client, inventory);
  if (read) read = read_acls(client.contact(), inventory);
  if (read) read = read_scram_users(client.contact(), inventory);
  if (!read) return std::unexpected(read.error());
  // A topic that is not listed may also have just been created or deleted.
  MetadataQuery query;
  auto& unlisted = query.topics.emplace();
  for (const auto& [name, bytes] : inventory.bytes)
    if (plan.selects(name) && !visible.contains(name)) unlisted.push_back({.name = name});
  const auto reply = client.metadata(query);
  if (!reply) return std::unexpected(reply.error());
  for (const auto& topic : reply->topics)
    if (topic.error == KafkaError::topic_authorization_failed)
      inventory.hidden_topics.push_back(topic.name.value_or(""));
  return inventory;
}

}  // namespace warren::migration
