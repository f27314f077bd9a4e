// RetainedStore: the index of a hidden stream that keeps only the newest message of each MQTT
// topic. Replicated state, owned by the stream's QueueRecord; pure.
// MQTT 5 §3.3.1.3; docs/internals/decisions/0029-retained-messages.md.
#pragma once

#include <cstddef>
#include <cstdint>

#include "broker/protocols/mqtt/state/retained/retained_topics.h"
#include "broker/protocols/mqtt/state/retained/topic_parts.h"
#include "broker/protocols/mqtt/state/retained_fences.h"
#include "broker/queue/ledger/ledger.h"
#include "broker/queue/stream/stream_index.h"

namespace warren::mqtt {

class RetainedStore final : public queue::StreamIndex {
 public:
  RetainedStore(queue::QueueRecord& record, queue::BodyReferences& bodies,
                const RetainedFences& fences, std::uint64_t segment_span)
      : record_(record), bodies_(bodies), fences_(fences), parts_(record, segment_span) {}

  const RetainedTopics& topics() const { return topics_; }
  // Reads one part of a snapshot. Returns false if it is malformed.
  bool restore(std::string_view bytes) { return parts_.restore(bytes, topics_); }

  std::string_view key_of(std::string_view native) const override;
  bool contains(std::string_view topic) const override { return topics_.contains(topic); }
  bool has_room_for(std::uint64_t topics, std::uint64_t bytes) const override;
  // An empty body deletes the topic. A message is refused if it is fenced, has no topic, or has a
  // new one that exceeds the store's limit. From feature level 6, a transaction may exceed that.
  queue::IndexResult add(const queue::Enqueue& command, std::uint32_t size,
                         queue::Effects& effects) override;
  std::size_t expire(Stamp now, std::size_t limit, queue::Effects& effects) override;

  std::optional<Stamp> next_deadline() const override;
  Stamp deadline_of(Ordinal ordinal) const override { return topics_.find(ordinal)->deadline; }
  queue::IndexMatches search(const queue::IndexSearch& search) const override;
  std::uint64_t size() const override { return topics_.size(); }
  std::uint64_t refusals() const override { return topics_.refusals(); }
  void count_refusal() override { topics_.count_refusal(); }
  std::size_t memory_bytes() const override { return topics_.memory_bytes(); }

  void snapshot(std::vector<StatePart>& parts) const override { parts_.add_all(topics_, parts); }
  void take_changes(bool everything, std::vector<StatePart>& parts) override {
    parts_.add_changes(topics_, everything, parts);
  }
  void add_deletions(std::vector<StatePart>& parts) const override { parts_.add_deletions(parts); }

 private:
  void drop(std::optional<Ordinal> ordinal, queue::Removal reason, queue::Effects& effects);

  queue::QueueRecord& record_;
  queue::BodyReferences& bodies_;
  const RetainedFences& fences_;
  RetainedTopics topics_;
  TopicParts parts_;
};

}  // namespace warren::mqtt
