#include "broker/catalog/topics/topic_room.h"

#include <fmt/format.h>

#include <string>

#include "broker/catalog/names.h"
#include "broker/catalog/placement.h"
#include "broker/catalog/topics/leader_epochs.h"

namespace warren::catalog {

namespace {

Result<void> check_new_partitions(const Snapshot& catalog, PairKey topic, std::uint32_t from,
                                  std::uint32_t to, std::uint64_t queues) {
  if (is_being_restored(catalog, topic.vhost, topic.name))
    return fail(ReplyCode::resource_locked,
                fmt::format("topic '{}' is being restored: wait for 'warrenctl restore', or run it "
                            "again if it was interrupted",
                            topic.name));
  if (to <= from || to > max_topic_partitions)
    return fail(ReplyCode::precondition_failed,
                fmt::format("topic '{}' cannot have {} partitions: it needs {} to {}", topic.name,
                            to, from + 1, max_topic_partitions));
  for (std::uint32_t number = from; number < to; ++number)
    if (const QueueInfo* queue = catalog.queue(topic.vhost, partition_name(topic.name, number)))
      return fail(ReplyCode::resource_locked,
                  fmt::format("partition {} of topic '{}' needs the name of {}, which exists",
                              number, topic.name, queue_resource(queue->name, queue->vhost)));
  const auto limit = catalog.limit(LimitOf::vhost, topic.vhost, "max-queues");
  if (limit && queues + (to - from) > *limit)
    return fail(ReplyCode::precondition_failed,
                fmt::format("topic '{}' needs {} more queues, but vhost '{}' has {}, and its "
                            "max-queues is {}",
                            topic.name, to - from, topic.vhost, queues, *limit));
  bool has_group = false;
  catalog.for_each_group([&](const GroupInfo& group) {
    has_group |= group.id != catalog_group_id && !group.desired.empty();
  });
  if (!has_group) return fail(ReplyCode::internal_error, "the cluster has no queue groups");
  return {};
}

}  // namespace

Result<void> check_room(const Snapshot& catalog, const CreateTopic& command, std::uint64_t queues) {
  if (!catalog.vhost_exists(command.vhost)) return std::unexpected(not_found_vhost(command.vhost));
  if (!is_topic_name(command.name))
    return fail(ReplyCode::access_refused,
                "a topic's name has 1 to 249 ASCII letters, digits, '.', '_' or '-', and is not "
                "'.' or '..'");
  if (has_reserved_prefix(command.name))
    return fail(ReplyCode::access_refused, "a topic's name must not begin with 'amq.'");
  if (catalog.exchange(command.vhost, command.name) != nullptr)
    return fail(ReplyCode::resource_locked,
                fmt::format("topic '{}' needs the name of {}, which exists and is not a topic",
                            command.name, exchange_resource(command.name, command.vhost)));
  return check_new_partitions(catalog, {command.vhost, command.name}, 0, command.partitions,
                              queues);
}

Result<void> check_room(const Snapshot& catalog, const Topic& topic, std::uint32_t partitions,
                        std::uint64_t queues) {
  if (!topic.is_super_stream() || catalog.exchange(topic.vhost(), topic.name())->type != "direct")
    return fail(ReplyCode::not_allowed,
                fmt::format("topic '{}' cannot get more partitions, because it is not a super "
                            "stream with a direct exchange",
                            topic.name()));
  return check_new_partitions(catalog, {topic.vhost(), topic.name()}, topic.partition_count(),
                              partitions, queues);
}

}  // namespace warren::catalog
