// A replica that takes snapshots and restarts, and a reference replica that does neither.
#pragma once

#include <algorithm>
#include <map>
#include <memory>
#include <random>
#include <string>
#include <utility>
#include <vector>

#include "broker/base/check.h"
#include "broker/queue_group/queue_state.h"

namespace warren::queue_group {

class SnapshottedGroup {
 public:
  using PartMap = std::map<std::string, std::string>;

  explicit SnapshottedGroup(std::uint64_t span, std::uint64_t seed = 1, const PartTypes& parts = {})
      : state(std::make_unique<QueueState>(span, parts)),
        reference(span, parts),
        span_(span),
        parts_(parts),
        random_(seed) {
    read_parts_from_disk();
  }

  std::uint64_t draw(std::uint64_t below) { return random_() % below; }

  void apply(QueueEntry entry) {
    entry.stamp = std::max(entry.stamp, reference.stamp().next(10));
    log_.push_back(encode_entry(entry));
    apply_to(reference, log_.back());
    apply_to(*state, log_.back());
  }
  void reach_level_3() { apply({.enables_stream_timers = true}); }
  void reach_level_4() { apply({.enables_stream_timers = true, .stores_arrivals = true}); }
  void create(QueueId id, const queue::Settings& settings = {}) {
    ByteWriter out;
    settings.encode(out);
    apply({.creates = {{id, out.take()}}});
  }
  void send(const std::vector<queue::ClientCommand>& commands, const Verdicts& verdicts = {}) {
    ++batch_;
    const SessionId session{NodeId(1), Incarnation(1)};
    const Bytes blob = encode_batch(CatalogIndex(1), commands);
    apply({.batches = {{session, batch_, batch_.previous(), verdicts, blob}}});
  }
  // Sizes vary, so the bytes of a snapshot are proportional to the messages that it packs.
  void publish(QueueId id, std::uint64_t count, std::uint64_t delay_ms = 0) {
    std::vector<queue::ClientCommand> commands;
    for (std::uint64_t i = 0; i < count; ++i) {
      queue::Publish message;
      message.content.body = std::string_view("0123456789abcdef").substr(draw(16));
      message.queues.push_back(id);
      message.priority = static_cast<std::uint8_t>(draw(3));
      message.delay_ms = delay_ms;
      commands.emplace_back(std::move(message));
    }
    send(commands);
  }
  std::vector<MessageId> messages(QueueId id, std::uint64_t skip, std::uint64_t count) const {
    std::vector<MessageId> ids;
    std::uint64_t seen = 0;
    reference.machine().find(id)->messages.for_each([&](const queue::Message& message) {
      if (seen++ >= skip) ids.push_back(message.id);
      return ids.size() < count;
    });
    return ids;
  }
  void drop(QueueId id, std::uint64_t skip, std::uint64_t count) {
    const std::vector<MessageId> ids = messages(id, skip, count);
    if (!ids.empty()) apply({.drops = {{id, queue::DeathReason::expired, ids}}});
  }

  // Returns the bytes written.
  std::size_t snapshot(bool everything = false) {
    std::size_t bytes = 0;
    for (const raft_group::StatePart& part : state->take_parts(everything)) {
      bytes += part.key.size() + part.octets.value_or("").size();
      if (part.octets)
        disk[part.key] = *part.octets;
      else
        disk.erase(part.key);
    }
    log_.clear();
    state->on_snapshot_durable();
    return bytes;
  }
  bool restart() {
    state = std::make_unique<QueueState>(span_, parts_);
    read_parts_from_disk();
    for (const auto& [key, bytes] : disk)
      if (!state->restore(key, bytes)) return false;
    if (!state->on_restored()) return false;
    for (const auto& entry : log_)
      apply_to(*state, entry);
    return true;
  }
  const std::string& last_entry() const { return *log_.back(); }
  PartMap expected_parts() const {
    PartMap parts;
    for (const raft_group::StatePart& part : reference.parts())
      parts[part.key] = part.octets.value();
    return parts;
  }

  std::unique_ptr<QueueState> state;
  QueueState reference;
  PartMap disk;
  std::size_t part_reads = 0;

 private:
  void read_parts_from_disk() {
    state->read_parts_with([this](const std::string& key) {
      ++part_reads;
      return disk.contains(key) ? std::optional(disk.at(key)) : std::nullopt;
    });
  }
  static void apply_to(QueueState& target, const std::shared_ptr<const std::string>& entry) {
    QueueApplied applied;
    CHECK(target.apply(target.applied().next(), Term(1), entry, applied));
  }

  const std::uint64_t span_;
  const PartTypes parts_;
  std::mt19937_64 random_;
  BatchNumber batch_;
  std::vector<std::shared_ptr<const std::string>> log_;  // the entries after the snapshot
};

}  // namespace warren::queue_group
