// TopicEditor: keeps the TopicTable in step with streams, exchanges and bindings, and applies the
// commands that change only that table. A short-lived view of a Catalog's tables; pure.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "broker/base/result.h"
#include "broker/catalog/tables.h"
#include "broker/catalog/topics/topic_settings.h"

namespace warren::catalog {

// A TopicRecord as the catalog's snapshot stores it.
struct StoredTopic {
  std::string vhost, name;
  TopicId id;
  std::vector<QueueId> partitions;  // 0 for a missing one; empty for a plain stream
  std::optional<TopicDefinition> definition;
  CatalogIndex altered_at;
};
std::vector<StoredTopic> stored_topics(const TopicTable& table);  // in a stable order

std::shared_ptr<const TopicConfig> make_topic_config(TopicDefinition definition,
                                                     CatalogIndex altered_at);
Error not_found_topic(std::string_view name, std::string_view vhost);

class TopicEditor {
 public:
  // The streams whose settings change are appended to `changed`.
  TopicEditor(Tables& tables, std::vector<QueueId>& changed) : tables_(tables), changed_(changed) {}

  // Both require `topics_level`.
  Result<void> run(const AlterTopic& command);
  Result<void> run(const ImportTopic& command);

  // Each follows the change of its name.
  void on_queue_removed(const QueueInfo& queue);
  void on_exchange_removed(std::string_view vhost, std::string_view name);
  void on_bound(const BindingInfo& binding);
  void on_level_reached();

  // A super stream without partitions, which is not in the table yet. `first` makes its id unique.
  TopicRecord new_super_stream(std::string vhost, std::string name, QueueId first) const;
  // REQUIRES: the stream is no partition, the number is free, and put() follows.
  void add_partition(TopicRecord& topic, std::uint32_t number, QueueId stream);
  void put(TopicRecord topic);
  // The caller removes its streams, or makes them topics of their own.
  void erase(const TopicRecord& topic);

  // Returns false if no snapshot can hold it.
  bool restore(StoredTopic stored);

 private:
  // Null unless it is a stream and no partition.
  const QueueInfo* plain_stream(const QueueInfo* queue) const;
  TopicRecord record_of(const QueueInfo& plain) const;
  bool is_free(std::string_view vhost, TopicId id) const;
  void set_id(TopicRecord& topic, TopicId id);
  void put_with_unique_id(TopicRecord topic);
  void configure(QueueId stream, const std::shared_ptr<const TopicConfig>& config);
  void configure_all(const TopicRecord& topic);

  Tables& tables_;
  std::vector<QueueId>& changed_;
};

}  // namespace warren::catalog
