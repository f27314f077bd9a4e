#include "broker/inspect/node/folded_topics.h"

#include <algorithm>
#include <cstddef>
#include <map>
#include <set>
#include <string_view>
#include <utility>

namespace warren::inspect {

namespace {

// A topic has the state of its worst partition, and no counts unless all have them.
void add_partition_row(Queue& sum, const Queue& row) {
  if (sum.state == "running") sum.state = row.state;
  if (sum.node != row.node) sum.node.clear();
  if (row.is_paused && !sum.is_paused) {
    sum.is_paused = true;
    sum.paused_by = row.paused_by;
    sum.paused_at_ms = row.paused_at_ms;
  }
  sum.counted = sum.counted && row.counted;
  sum.messages_ready += row.messages_ready;
  sum.messages_unacknowledged += row.messages_unacknowledged;
  sum.consumers += row.consumers;
  sum.message_bytes += row.message_bytes;
  sum.more.unacknowledged_bytes += row.more.unacknowledged_bytes;
  sum.more.memory += row.more.memory;
  sum.more.lengths += row.more.lengths;
  sum.more.flow += row.more.flow;
  sum.more.ledger += row.more.ledger;
  sum.ages.ready_ms = std::max(sum.ages.ready_ms, row.ages.ready_ms);
  sum.ages.unacknowledged_ms = std::max(sum.ages.unacknowledged_ms, row.ages.unacknowledged_ms);
  sum.ages.head_timestamp.reset();
  std::optional<QueueLog>& log = sum.log.unsent;
  if (const std::optional<QueueLog>& other = row.log.unsent; log && other)
    log = QueueLog{.lag = std::max(log->lag, other->lag),
                   .is_behind = log->is_behind || other->is_behind};
  else
    log.reset();
}

}  // namespace

std::optional<catalog::Topic> folded_topic_of(const catalog::Snapshot& catalog,
                                              const catalog::QueueInfo& queue) {
  const auto topic = catalog::topic_of(catalog, queue);
  return topic && topic->is_super_stream() ? topic : std::nullopt;
}

CatalogQueues unfolded(const catalog::Snapshot& catalog, const catalog::QueueInfo& queue) {
  const auto topic = folded_topic_of(catalog, queue);
  return topic ? topic->streams() : CatalogQueues{&queue};
}

CatalogQueues folded(const catalog::Snapshot& catalog,
                     std::span<const catalog::QueueInfo* const> queues) {
  CatalogQueues kept;
  std::set<catalog::TopicId> seen;
  for (const catalog::QueueInfo* queue : queues)
    if (const auto topic = folded_topic_of(catalog, *queue);
        !topic || seen.insert(topic->id()).second)
      kept.push_back(queue);
  return kept;
}

std::vector<Queue> folded_rows(const catalog::Snapshot& catalog, std::vector<Queue> rows) {
  std::vector<Queue> sums;
  for (Queue& row : rows) {
    const auto topic = folded_topic_of(catalog, *catalog.queue(row.id));
    if (topic) {
      row.name = topic->name();
      row.topic_partitions.unsent = topic->partition_count();
    }
    if (topic && !sums.empty() && sums.back().topic_partitions.unsent > 0 &&
        sums.back().vhost == row.vhost && sums.back().name == row.name)
      add_partition_row(sums.back(), row);
    else
      sums.push_back(std::move(row));
  }
  return sums;
}

bool may_count_a_client_twice(const Queue& folded_row) {
  return folded_row.topic_partitions.unsent > 0 && folded_row.consumers > 1;
}

void count_clients_once(const catalog::Snapshot& catalog, std::span<const LogReader> readers,
                        std::span<Queue> rows) {
  std::map<catalog::TopicId, std::set<std::pair<std::string_view, std::string_view>>> connections;
  for (const LogReader& reader : readers)
    if (const auto* place = catalog.topics().streams.find(reader.stream))
      connections[place->super_stream].emplace(reader.node, reader.connection);
  for (Queue& row : rows)
    if (const auto* place = catalog.topics().streams.find(row.id);
        place != nullptr && may_count_a_client_twice(row))
      row.consumers = std::max<std::size_t>(1, connections[place->super_stream].size());
}

}  // namespace warren::inspect
