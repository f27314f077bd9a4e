#include "broker/protocols/kafka/groups/group_key.h"

#include "broker/catalog/placement.h"
#include "broker/catalog/topics/topic_directory.h"
#include "broker/routing/stable_hash.h"

namespace warren::kafka {

GroupKey group_key(const catalog::Snapshot& catalog, std::string_view vhost,
                   std::string_view name) {
  const catalog::VhostInfo* info = catalog.vhost(vhost);
  return {std::string(vhost), info == nullptr ? CatalogIndex() : info->id, std::string(name)};
}

GroupId host_of(const catalog::Snapshot& catalog, const GroupKey& key) {
  const std::uint64_t hash = routing::stable_hash(key.name, routing::stable_hash(key.vhost));
  return GroupId(1 + static_cast<std::uint32_t>(hash % catalog::bootstrap_group_count(catalog)));
}

QueueId stream_of(const catalog::Snapshot& catalog, std::string_view vhost, std::string_view topic,
                  std::int32_t partition) {
  const auto found = catalog::find_topic(catalog, vhost, topic);
  const catalog::QueueInfo* stream = found ? found->partition(partition) : nullptr;
  return stream == nullptr ? QueueId() : stream->id;
}

}  // namespace warren::kafka
