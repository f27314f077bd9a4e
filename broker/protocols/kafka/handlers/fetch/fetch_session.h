// FetchSession: a consumer's partitions, with their streams and surveys. Every Fetch has one, and
// FetchSessions decides whether it lasts until the next. Lives on its connection's reactor.
// docs/internals/decisions/0048-reading-from-any-replica.md.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>

#include "broker/catalog/topics/topic_directory.h"
#include "broker/protocols/kafka/connection_context.h"
#include "broker/protocols/kafka/handlers/fetch/fetch_set.h"
#include "broker/protocols/kafka/handlers/fetch/fetch_wait.h"

namespace warren::kafka {

class FetchSession {
 public:
  FetchSession(ConnectionContext& context, const FetchRequest& full, bool uses_ids)
      : context_(context), set_(full), uses_ids_(uses_ids) {}

  // As FetchSet::update().
  void update(const FetchRequest& request);
  // Finds the streams and checks the permissions, unless neither can have changed. `then` runs as
  // for check_permissions(), and must keep the session alive.
  void prepare(const std::function<void()>& then);
  // Applies a newer catalog to the current request. Returns true if there is one.
  bool follow_catalog();
  // Fails a partition of the current request with an error that every client retries.
  void set_unavailable(std::size_t slot) { states_[slot].error = partition_unavailable; }
  // Call it for each partition of a response.
  void note_report(std::size_t slot, const FetchResponse::Partition& report);

  // True if its requests name topics by their ids (KIP-516).
  bool uses_ids() const { return uses_ids_; }
  // Looks the topic up in the present catalog.
  std::optional<catalog::Topic> find_topic(const FetchSet::TopicKey& key) const;
  const FetchSet& set() const { return set_; }
  // REQUIRES, for both: prepare() has completed since the last update().
  const PartitionStates& states() const { return states_; }
  FetchWait& wait();

  std::int32_t id = 0;          // 0 if the client does not know of the session
  bool is_kept = false;         // and charged, by FetchSessions
  QueueId first_unserved;       // replaces that of FetchHistory if there is an id
  BootTime next_zone_check{0};  // by PreferredReplicas; new partitions are checked at once

 private:
  PartitionStates find_streams() const;
  void adopt(PartitionStates states);

  ConnectionContext& context_;
  FetchSet set_;
  const bool uses_ids_;
  PartitionStates states_;
  CatalogIndex found_at_, checked_at_;
  bool is_intact_ = false;  // the states belong to the set, and none has an error
  std::optional<FetchWait> wait_;
};

}  // namespace warren::kafka
