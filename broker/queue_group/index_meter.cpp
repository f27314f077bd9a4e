#include "broker/queue_group/index_meter.h"

#include <algorithm>

#include "broker/stream_log/index.h"

namespace warren::queue_group {

namespace {

// The store keeps a record in memory for each part of a snapshot (storage::StateCopy).
constexpr std::size_t part_record_bytes = 144;

// Keys, producers and the queue itself are left out. They are not stored messages, and a flood of
// them must not raise the watermark.
std::size_t message_index_bytes(const queue::QueueRecord& record) {
  std::size_t bytes = record.delayed.memory_octets();
  if (record.messages.size() == 0) return bytes;
  if (const stream_log::Index* index = record.messages.log())
    bytes += index->pages().size() * part_record_bytes;
  return bytes + record.messages.memory_octets() + record.places->memory_bytes();
}

}  // namespace

void IndexMeter::follow(const queue::Machine& machine, std::size_t waiting_bytes) {
  if (!gauge_) return;
  const queue::LiveEntries& entries = machine.live_entries();
  const std::uint64_t count = entries.all_references() + entries.size();
  const std::uint64_t change = std::max(count, measured_count_) - std::min(count, measured_count_);
  // A restored page joins the machine later than its references, so the count does not show that.
  const std::size_t waited = bytes_ - measured_bytes_;
  if (change >= step_ || (waited > 0 && waiting_bytes == 0))
    measure(machine, count);
  else if (waiting_bytes < waited)
    measured_bytes_ += waited - waiting_bytes;
  set(measured_bytes_ + waiting_bytes);
}

void IndexMeter::measure(const queue::Machine& machine, std::uint64_t count) {
  measured_bytes_ = machine.live_entries().memory_octets() +
                    machine.large_bodies().memory_octets() + machine.dead_letters().memory_octets();
  std::uint64_t queues = 0;
  machine.for_each_queue([&](const queue::QueueRecord& record) {
    measured_bytes_ += message_index_bytes(record);
    ++queues;
  });
  measured_count_ = count;
  step_ = least_step + (16 * queues) + (count / 256);
}

void IndexMeter::set(std::size_t bytes) {
  if (gauge_ && bytes != bytes_)
    gauge_(static_cast<std::int64_t>(bytes) - static_cast<std::int64_t>(bytes_));
  bytes_ = bytes;
}

}  // namespace warren::queue_group
