// Pages and segments sort before records, so a reader gets them first.
//
//   key                           value
//   'l', queue u64, offset u64    a page of a stream's stream_log::Index
//   'm', queue u64, start u64     version 1 (u8), queue, start, a MessageList
//   'p', queue u64, producer u64  one of stream_log::SequencedProducers
//   'q', queue u64                a QueueRecord, if the queue has no closed segment; otherwise
//                                 version 11 (u8), the number of messages in closed segments,
//                                 and a QueueRecord without these messages
#include "broker/queue_group/queue_parts.h"

#include <algorithm>
#include <iterator>
#include <optional>
#include <string>
#include <utility>

#include "broker/base/check.h"
#include "broker/base/codec.h"

namespace warren::queue_group {
namespace {

constexpr std::uint8_t segment_version = 1;
constexpr std::uint8_t segmented_record_version = 11;  // continues the versions of QueueRecord

std::string record_key(QueueId id) {
  ByteWriter out;
  out.u8('q');
  out.u64_be(id.value);
  return out.take();
}

std::string segment_key(QueueId id, Ordinal start) {
  ByteWriter out;
  out.u8('m');
  out.u64_be(id.value);
  out.u64_be(start.value);
  return out.take();
}

// An empty segment is deleted.
raft_group::StatePart segment_part(QueueId id, const queue::MessageList& messages, Ordinal start,
                                   std::uint64_t count) {
  if (count == 0) return {segment_key(id, start), std::nullopt};
  ByteWriter out;
  out.u8(segment_version);
  out.varint(id.value);
  out.varint(start.value);
  messages.encode(out, start, count);
  return {segment_key(id, start), out.take()};
}

void add_pages(const queue::QueueRecord& record, QueueParts::Pages form, QueueParts::Parts& parts) {
  const stream_log::Index* index = record.messages.log();
  if (index == nullptr) return;
  if (form == QueueParts::Pages::whole) return index->encode_pages(parts);
  for (const auto& page : index->pages()) {
    ByteWriter out;
    page->summary.encode(out);
    parts.push_back({page->summary.key(), out.take()});
  }
}

// The entry that enables stream timers is how a group's log records feature level 3, so all
// replicas change the format at the same index.
bool allows_segments(const queue::Machine& machine) {
  return machine.has_stream_timers();
}

}  // namespace

void QueueParts::add_all(const queue::Machine& machine, Pages pages, Parts& parts) const {
  QueueParts nothing_stored(span_);
  machine.sequenced_producers().snapshot(parts);
  machine.for_each_queue([&](const queue::QueueRecord& record) {
    add_pages(record, pages, parts);
    nothing_stored.add_queue(machine, record.id, true, parts);
    if (record.index) record.index->snapshot(parts);
  });
}

void QueueParts::add_changes(queue::Machine& machine, bool everything, Parts& parts) {
  std::ranges::move(std::exchange(deletions_, {}), std::back_inserter(parts));
  machine.sequenced_producers().take_changes(everything, parts);
  Parts pages;
  machine.streams().pages().store().take_changes(pages);
  for (raft_group::StatePart& page : pages)
    if (!everything || !page.octets) parts.push_back(std::move(page));
  const auto add = [&](const queue::QueueRecord& record) {
    if (everything) add_pages(record, Pages::whole, parts);
    add_queue(machine, record.id, everything, parts);
    if (record.index) record.index->take_changes(everything, parts);
  };
  for (QueueId id : machine.queues().changed()) {
    if (machine.find(id) == nullptr)
      parts.push_back({record_key(id), std::nullopt});
    else if (!everything)
      add(*machine.find(id));
  }
  if (everything) machine.for_each_queue(add);
}

void QueueParts::on_removing(const queue::Machine& machine, QueueId id) {
  if (const queue::QueueRecord* record = machine.find(id); record != nullptr && record->index)
    record->index->add_deletions(deletions_);
  const auto levels = stored_.extract(id);
  if (!levels) return;
  for (const auto& [number, stored] : levels.mapped())
    for (const auto& [start, count] : stored.counts)
      deletions_.push_back({segment_key(id, start), std::nullopt});
}

void QueueParts::add_queue(const queue::Machine& machine, QueueId id, bool everything,
                           Parts& parts) {
  const queue::QueueRecord& record = *machine.find(id);
  std::uint64_t in_segments = 0;
  if (allows_segments(machine))
    record.messages.for_each_level([&](queue::LevelNumber number, const queue::Level& level) {
      if (queue::segment_start(level.next, span_) == queue::first_of(number)) return;
      Stored& stored = stored_[id][number];
      add_shrunk(id, level.messages, everything, stored, parts);
      add_closed(id, level, stored, parts);
      in_segments += stored.total;
    });
  if (in_segments == 0) {
    stored_.erase(id);
    parts.push_back({record_key(id), machine.encoded_queue(id)});
  } else {
    ByteWriter out;
    out.u8(segmented_record_version);
    out.varint(in_segments);
    record.encode(out, span_);
    parts.push_back({record_key(id), out.take()});
  }
}

// A closed segment can only lose messages, so it has changed exactly if its count has. The search
// starts at the head, where messages usually leave, and ends once all losses are accounted for.
void QueueParts::add_shrunk(QueueId id, const queue::MessageList& messages, bool everything,
                            Stored& stored, Parts& parts) const {
  const std::uint64_t left = messages.size() - messages.count(end_of(stored), UINT64_MAX);
  auto at = stored.counts.begin();
  while (at != stored.counts.end() && (everything || stored.total > left)) {
    const std::uint64_t count = messages.count(at->first, span_);
    if (everything || count != at->second)
      parts.push_back(segment_part(id, messages, at->first, count));
    stored.total -= std::exchange(at->second, count) - count;
    at = count == 0 ? stored.counts.erase(at) : std::next(at);
  }
  CHECK(stored.total == left, "queue {}: {} messages in segments, not {}", id, stored.total, left);
}

// Adds the closed segments that follow the stored ones.
void QueueParts::add_closed(QueueId id, const queue::Level& level, Stored& stored,
                            Parts& parts) const {
  const Ordinal open = queue::segment_start(level.next, span_);
  while (const auto message = level.messages.first(end_of(stored))) {
    if (message->ordinal >= open) return;
    const Ordinal start = queue::segment_start(message->ordinal, span_);
    const std::uint64_t count = level.messages.count(start, span_);
    parts.push_back(segment_part(id, level.messages, start, count));
    stored.counts.emplace_hint(stored.counts.end(), start, count);
    stored.total += count;
  }
}

Ordinal QueueParts::end_of(const Stored& stored) const {
  return stored.counts.empty() ? Ordinal() : stored.counts.rbegin()->first.next(span_);
}

bool QueueParts::restore(std::string_view key, std::string_view bytes, queue::Machine& machine) {
  if (key.starts_with(stream_log::page_key_prefix)) {
    waiting_bytes_ += sizeof(stream_log::Page);
    return machine.streams().pages().restore_page(bytes);
  }
  if (key.starts_with('m')) return allows_segments(machine) && restore_segment(bytes);
  if (key.starts_with(stream_log::SequencedProducers::key_prefix))
    return machine.sequenced_producers().restore(key, bytes);
  return key.starts_with('q') && restore_record(bytes, machine);
}

bool QueueParts::restore_segment(std::string_view bytes) {
  ByteReader in(bytes);
  if (in.u8() != segment_version) return false;
  const QueueId id(in.varint());
  const Ordinal start(in.varint());
  queue::MessageList& messages = restoring_[id][queue::level_of(start)];
  const std::uint64_t before = messages.size();
  if (before > 0) waiting_bytes_ -= messages.memory_octets();
  if (!messages.decode(in) || !in.at_end()) return false;
  waiting_bytes_ += messages.memory_octets();
  const std::uint64_t count = messages.size() - before;
  if (count == 0 || messages.count(start, span_) != count) return false;
  Stored& stored = stored_[id][queue::level_of(start)];
  stored.total += count;
  return start == queue::segment_start(start, span_) && stored.counts.emplace(start, count).second;
}

bool QueueParts::restore_record(std::string_view bytes, queue::Machine& machine) {
  ByteReader in(bytes);
  std::uint64_t expected = 0;
  if (in.u8() == segmented_record_version) {
    expected = in.varint();
    bytes = in.rest();
    in.u8();  // the record's own version, which precedes its id
  }
  queue::LevelLists closed;
  const QueueId id(in.varint());
  if (auto found = restoring_.extract(id)) closed = std::move(found.mapped());
  std::uint64_t restored = 0;
  for (const auto& [number, messages] : closed) {
    restored += messages.size();
    waiting_bytes_ -= messages.memory_octets();
  }
  if (restored != expected || !machine.restore_queue(bytes, std::move(closed))) return false;
  const queue::QueueRecord* record = machine.find(id);
  if (const stream_log::Index* index = record != nullptr ? record->messages.log() : nullptr)
    waiting_bytes_ -= index->pages().size() * sizeof(stream_log::Page);
  return true;
}

}  // namespace warren::queue_group
