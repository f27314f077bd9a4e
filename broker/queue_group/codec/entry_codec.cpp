// The entry around the batches; see command_codec.h and proto/command.proto.
#include <algorithm>
#include <optional>
#include <utility>

#include "broker/base/codec.h"
#include "broker/queue_group/codec/command_codec.h"
#include "broker/queue_group/codec/compression.h"
#include "broker/queue_group/codec/wire.h"
#include "proto/command.pb.h"

namespace warren::queue_group {
namespace {

std::unexpected<Error> malformed_entry(const char* what) {
  return fail(ReplyCode::internal_error, std::string("malformed entry: ") + what);
}

using Runs = google::protobuf::RepeatedField<std::uint32_t>;

// Bound of positions in one batch: a run-length column must not blow up.
constexpr std::uint64_t max_positions = 16u << 20;

// Alternately how many are left out, and how many are in.
void put_runs(const std::vector<std::uint32_t>& positions, Runs& out) {
  std::uint32_t next = 0;  // first position not yet covered by runs
  for (std::size_t i = 0; i < positions.size();) {
    std::uint32_t first = positions[i];
    std::uint32_t end = first;
    while (i < positions.size() && positions[i] == end)
      ++i, ++end;
    out.Add(first - next);
    out.Add(end - first);
    next = end;
  }
}

// False: malformed.
bool get_runs(const Runs& in, std::vector<std::uint32_t>& positions) {
  if (in.size() % 2 != 0) return false;
  std::uint64_t position = 0;
  for (int i = 0; i < in.size(); i += 2) {
    position += in.Get(i);
    std::uint64_t end = position + in.Get(i + 1);
    if (end > max_positions) return false;
    for (; position < end; ++position)
      positions.push_back(static_cast<std::uint32_t>(position));
  }
  return true;
}

// Columns of message ids, each the difference from the one before.
class MessageDeltas {
 public:
  using Column = google::protobuf::RepeatedField<std::int64_t>;

  void put(const std::vector<MessageId>& messages, Column& entries, Column& slots) {
    for (MessageId id : messages) {
      entries.Add(entry_.step(id.entry.value));
      slots.Add(slot_.step(id.slot.value));
    }
  }
  // The next `count`. False: there are fewer.
  bool get(std::uint32_t count, const Column& entries, const Column& slots,
           std::vector<MessageId>& messages) {
    if (count > static_cast<std::uint32_t>(entries.size() - next_)) return false;
    messages.reserve(count);
    for (const int end = next_ + static_cast<int>(count); next_ < end; ++next_) {
      const EntryIndex entry(entry_.add(entries.Get(next_)));
      messages.push_back({entry, Slot(static_cast<std::uint32_t>(slot_.add(slots.Get(next_))))});
    }
    return true;
  }
  bool at_end(const Column& entries) const { return next_ == entries.size(); }

 private:
  Delta entry_, slot_;
  int next_ = 0;
};

void put_verdicts(const EntryBatch& batch, proto::BatchVerdict& out) {
  out.set_node(batch.session.node.value);
  out.set_incarnation(batch.session.incarnation.value);
  out.set_number(batch.number.value);
  out.set_released(batch.released.value);
  out.set_length(batch.blob.size());
  put_runs(batch.verdicts.refused, *out.mutable_held_runs());
  put_runs(batch.verdicts.full, *out.mutable_full_runs());
  MessageDeltas spared;
  for (const auto& messages : batch.verdicts.spared) {
    out.add_purge_count(static_cast<std::uint32_t>(messages.size()));
    spared.put(messages, *out.mutable_purge_entry(), *out.mutable_purge_slot());
  }
  for (const SealFound& found : batch.verdicts.sealed) {
    out.add_seal_in_use(found.in_use ? 1 : 0);
    out.add_seal_held(found.held);
  }
}

std::optional<const char*> get_verdicts(const proto::BatchVerdict& in, Verdicts& out) {
  if (!get_runs(in.held_runs(), out.refused) || !get_runs(in.full_runs(), out.full)) return "runs";
  if (in.purge_slot_size() != in.purge_entry_size()) return "purges";
  if (in.seal_held_size() != in.seal_in_use_size()) return "seals";
  MessageDeltas spared;
  for (std::uint32_t count : in.purge_count())
    if (!spared.get(count, in.purge_entry(), in.purge_slot(), out.spared.emplace_back()))
      return "purges";
  for (int i = 0; i < in.seal_in_use_size(); ++i)
    out.sealed.push_back({in.seal_in_use(i) != 0, in.seal_held(i)});
  return std::nullopt;
}

bool only_raises_marks(const QueueEntry& entry) {
  return std::ranges::all_of(entry.marks, [](const queue::MarkFact& mark) {
    return mark.change == queue::MarkChange::raise;
  });
}

bool records_resets(const QueueEntry& entry) {
  return std::ranges::any_of(entry.read_through, [](const queue::ReadFact& read) {
    return read.reset && read.reset_at != queue::Seniority();
  });
}

void put_offset_kinds(const QueueEntry& entry, proto::EntryHeader& header) {
  if (std::ranges::all_of(entry.read_through, [](const queue::ReadFact& read) {
        return read.kind == queue::OffsetKind::below_level_6;
      }))
    return;
  for (const queue::ReadFact& read : entry.read_through)
    header.add_read_kind(std::to_underlying(read.kind));
}

// False: malformed.
bool get_offset_kinds(const proto::EntryHeader& h, std::vector<queue::ReadFact>& reads) {
  if (!h.read_kind().empty() && h.read_kind_size() != h.read_queue_size()) return false;
  for (int i = 0; queue::ReadFact& read : reads) {
    const std::uint32_t kind = h.read_kind().empty() ? 0 : h.read_kind(i++);
    if (kind > std::to_underlying(queue::OffsetKind::automatic)) return false;
    read.kind = static_cast<queue::OffsetKind>(kind);
  }
  return true;
}

void put_own(const QueueEntry& entry, proto::EntryHeader& header) {
  const bool has_changes = !only_raises_marks(entry);
  for (const queue::MarkFact& mark : entry.marks) {
    if (has_changes) header.add_mark_change(std::to_underlying(mark.change));
    header.add_mark_queue(mark.queue.value);
    header.add_mark_priority(mark.level.value);
    header.add_mark_ordinal(mark.below.value);
  }
  for (const queue::TouchFact& touch : entry.touches) {
    header.add_touch_node(touch.session.node.value);
    header.add_touch_incarnation(touch.session.incarnation.value);
    header.add_touch_queue(touch.queue.value);
  }
  for (const queue::TouchFact& touch : entry.untouches) {
    header.add_untouch_node(touch.session.node.value);
    header.add_untouch_incarnation(touch.session.incarnation.value);
    header.add_untouch_queue(touch.queue.value);
  }
  for (const queue::LapseFact& lapse : entry.lapses) {
    header.add_lapse_node(lapse.session.node.value);
    header.add_lapse_incarnation(lapse.session.incarnation.value);
    header.add_lapse_queue(lapse.queue.value);
    header.add_lapse_term(lapse.through.term.value);
    header.add_lapse_counter(lapse.through.counter);
  }
  for (SessionId session : entry.ended) {
    header.add_ended_node(session.node.value);
    header.add_ended_incarnation(session.incarnation.value);
  }
  for (const QueueRemoval& removal : entry.removed) {
    header.add_removed_queue(removal.queue.value);
    header.add_removed_at(removal.deleted.value);
  }
  header.set_forget_removed(entry.forget_removed.value);
  for (QueueId queue : entry.consumed)
    header.add_consumed_queue(queue.value);
  MessageDeltas dropped, returned;
  for (const queue::DropFact& drop : entry.drops) {
    header.add_expel_queue(drop.queue.value);
    header.add_expel_reason(static_cast<std::uint32_t>(drop.reason));
    header.add_expel_count(static_cast<std::uint32_t>(drop.messages.size()));
    dropped.put(drop.messages, *header.mutable_expel_entry(), *header.mutable_expel_slot());
  }
  for (const queue::ReturnFact& lost : entry.returns) {
    header.add_return_queue(lost.queue.value);
    header.add_return_count(static_cast<std::uint32_t>(lost.messages.size()));
    returned.put(lost.messages, *header.mutable_return_entry(), *header.mutable_return_slot());
  }
  Delta number;
  for (const DeadLetterDone& done : entry.dead_done) {
    header.add_dead_done_queue(done.queue.value);
    header.add_dead_done_number(number.step(done.number.value));
  }
  for (const queue::ReadFact& read : entry.read_through) {
    header.add_read_queue(read.queue.value);
    header.add_read_tag(read.tag);
    header.add_read_next(read.next.value);
    if (!read.reset) continue;
    header.add_read_reset(static_cast<std::uint32_t>(header.read_next_size() - 1));
    if (!records_resets(entry)) continue;
    header.add_reset_term(read.reset_at.term.value);
    header.add_reset_counter(read.reset_at.counter);
  }
  put_offset_kinds(entry, header);
  for (const queue::UseFact& use : entry.uses) {
    header.add_use_queue(use.queue.value);
    header.add_use_unused_since(use.unused_since.value);
  }
}

void put_ledgers(const QueueEntry& entry, proto::EntryHeader& header) {
  for (const queue::LedgerOpening& opening : entry.ledgers.openings) {
    header.add_ledger_queue(opening.queue.value);
    header.add_ledger_vhost(opening.vhost.value);
  }
  for (const queue::VhostKey vhost : entry.ledgers.deleted_vhosts)
    header.add_deleted_vhost(vhost.value);
  if (std::ranges::any_of(entry.dead_done, [](const auto& done) { return bool(done.lost_in); }))
    for (const DeadLetterDone& done : entry.dead_done)
      header.add_dead_done_lost_in(done.lost_in.value);
}

// Returns false if malformed. REQUIRES: `out` has the finished dead letters.
bool get_ledgers(const proto::EntryHeader& h, QueueEntry& out) {
  if (h.ledger_vhost_size() != h.ledger_queue_size() ||
      (h.dead_done_lost_in_size() != 0 && h.dead_done_lost_in_size() != h.dead_done_queue_size()))
    return false;
  for (int i = 0; i < h.ledger_queue_size(); ++i)
    out.ledgers.openings.push_back(
        {QueueId(h.ledger_queue(i)), queue::VhostKey(h.ledger_vhost(i))});
  for (const std::uint64_t vhost : h.deleted_vhost())
    out.ledgers.deleted_vhosts.emplace_back(vhost);
  for (int i = 0; i < h.dead_done_lost_in_size(); ++i)
    out.dead_done[static_cast<std::size_t>(i)].lost_in = queue::VhostKey(h.dead_done_lost_in(i));
  return true;
}

// False: malformed.
bool get_drops(const proto::EntryHeader& h, std::vector<queue::DropFact>& out) {
  if (h.expel_reason_size() != h.expel_queue_size() ||
      h.expel_count_size() != h.expel_queue_size() || h.expel_slot_size() != h.expel_entry_size())
    return false;
  MessageDeltas messages;
  for (int i = 0; i < h.expel_queue_size(); ++i) {
    const std::uint32_t reason = h.expel_reason(i);
    if (reason > std::to_underlying(queue::DeathReason::delivery_limit) &&
        reason != std::to_underlying(queue::DeathReason::damaged))
      return false;
    out.push_back({QueueId(h.expel_queue(i)), static_cast<queue::DeathReason>(reason), {}});
    if (!messages.get(h.expel_count(i), h.expel_entry(), h.expel_slot(), out.back().messages))
      return false;
  }
  return messages.at_end(h.expel_entry());
}

// False: malformed.
bool get_returns(const proto::EntryHeader& h, std::vector<queue::ReturnFact>& out) {
  if (h.return_count_size() != h.return_queue_size() ||
      h.return_slot_size() != h.return_entry_size())
    return false;
  MessageDeltas messages;
  for (int i = 0; i < h.return_queue_size(); ++i) {
    out.push_back({QueueId(h.return_queue(i)), {}});
    if (!messages.get(h.return_count(i), h.return_entry(), h.return_slot(), out.back().messages))
      return false;
  }
  return messages.at_end(h.return_entry());
}

constexpr std::uint32_t limits_version = 2;
constexpr std::uint32_t dead_letters_entry_version = 3;  // and delays
constexpr std::uint32_t retries_version = 4;             // and duplicates
constexpr std::uint32_t streams_version = 5;
constexpr std::uint32_t strict_priorities_version = 6;
constexpr std::uint32_t returns_version = 7;  // policies, and since when a queue is unused
constexpr std::uint32_t lost_sessions_version = 8;
constexpr std::uint32_t compaction_version = 9;  // and resets of offsets
// The version itself is the command: there is no field for it.
constexpr std::uint32_t stream_timers_version = 10;
constexpr std::uint32_t exact_marks_version = 11;  // and order keys
// From this one of batches on, entries are one ahead of them.
constexpr std::uint32_t first_batch_behind = 8;

std::uint32_t version_of(const QueueCreate& create) {
  if (create.settings.size() <= queue::Settings::plain_octets) return 1;
  ByteReader in(create.settings);
  const auto settings = queue::Settings::decode(in);
  if (!settings) return limits_version;
  if (settings->orders_by_key()) return exact_marks_version;
  if (settings->stream && !settings->stream->compaction_key.empty()) return compaction_version;
  if (settings->disconnected_timeout_ms) return lost_sessions_version;
  if (settings->counts_returns) return returns_version;
  if (settings->strict_priorities) return strict_priorities_version;
  if (settings->stream) return streams_version;
  if (settings->retry != queue::Retry() || settings->duplicates.keys > 0) return retries_version;
  return settings->dead_letters ? dead_letters_entry_version : limits_version;
}

std::uint32_t version_of(const QueueEntry& entry) {
  std::uint32_t version = 1;
  const auto has = [&version](bool what, std::uint32_t since) {
    if (what) version = std::max(version, since);
  };
  has(!entry.drops.empty(), limits_version);
  for (const queue::MarkFact& mark : entry.marks)
    has(mark.level != queue::LevelNumber(), limits_version);
  has(!entry.dead_done.empty(), dead_letters_entry_version);
  for (const queue::ReadFact& read : entry.read_through)
    has(true, read.reset ? compaction_version : streams_version);
  has(!entry.uses.empty() || !entry.configures.empty() || bool(entry.policies_at), returns_version);
  has(!entry.returns.empty(), lost_sessions_version);
  has(entry.enables_stream_timers, stream_timers_version);
  has(!only_raises_marks(entry), exact_marks_version);
  has(entry.stores_arrivals || records_resets(entry), exact_marks_version);
  for (const QueueCreate& create : entry.creates)
    has(true, version_of(create));
  for (const QueueCreate& configure : entry.configures)
    has(true, version_of(configure));
  for (const EntryBatch& batch : entry.batches) {
    has(!batch.verdicts.full.empty(), limits_version);
    const std::uint32_t of_batch = version_of_batch(batch.blob);
    has(of_batch >= dead_letters_entry_version,
        of_batch + (of_batch >= first_batch_behind ? 1 : 0));
  }
  return version;
}

bool own_columns_consistent(const proto::EntryHeader& h) {
  return h.mark_priority_size() == h.mark_queue_size() &&
         h.mark_ordinal_size() == h.mark_queue_size() &&
         (h.mark_change_size() == 0 || h.mark_change_size() == h.mark_queue_size()) &&
         h.touch_incarnation_size() == h.touch_node_size() &&
         h.touch_queue_size() == h.touch_node_size() &&
         h.untouch_incarnation_size() == h.untouch_node_size() &&
         h.untouch_queue_size() == h.untouch_node_size() &&
         h.lapse_incarnation_size() == h.lapse_node_size() &&
         h.lapse_queue_size() == h.lapse_node_size() &&
         h.lapse_term_size() == h.lapse_node_size() &&
         h.lapse_counter_size() == h.lapse_node_size() &&
         h.ended_incarnation_size() == h.ended_node_size() &&
         h.removed_at_size() == h.removed_queue_size() &&
         h.dead_done_number_size() == h.dead_done_queue_size() &&
         h.read_tag_size() == h.read_queue_size() && h.read_next_size() == h.read_queue_size() &&
         (h.reset_term_size() == 0 || h.reset_term_size() == h.read_reset_size()) &&
         h.reset_counter_size() == h.reset_term_size() &&
         h.use_unused_since_size() == h.use_queue_size();
}

std::optional<const char*> get_own(const proto::EntryHeader& h, QueueEntry& out) {
  if (!own_columns_consistent(h)) return "columns";
  for (int i = 0; i < h.mark_queue_size(); ++i) {
    const std::uint32_t change = h.mark_change_size() == 0 ? 0 : h.mark_change(i);
    if (h.mark_priority(i) > 255 || change > std::to_underlying(queue::MarkChange::shared))
      return "marks";
    out.marks.push_back({QueueId(h.mark_queue(i)),
                         queue::LevelNumber(static_cast<std::uint8_t>(h.mark_priority(i))),
                         Ordinal(h.mark_ordinal(i)), static_cast<queue::MarkChange>(change)});
  }
  for (int i = 0; i < h.touch_node_size(); ++i)
    out.touches.push_back({{NodeId(h.touch_node(i)), Incarnation(h.touch_incarnation(i))},
                           QueueId(h.touch_queue(i))});
  for (int i = 0; i < h.untouch_node_size(); ++i)
    out.untouches.push_back({{NodeId(h.untouch_node(i)), Incarnation(h.untouch_incarnation(i))},
                             QueueId(h.untouch_queue(i))});
  for (int i = 0; i < h.lapse_node_size(); ++i)
    out.lapses.push_back({{NodeId(h.lapse_node(i)), Incarnation(h.lapse_incarnation(i))},
                          QueueId(h.lapse_queue(i)),
                          {Term(h.lapse_term(i)), h.lapse_counter(i)}});
  for (int i = 0; i < h.ended_node_size(); ++i)
    out.ended.push_back({NodeId(h.ended_node(i)), Incarnation(h.ended_incarnation(i))});
  for (int i = 0; i < h.removed_queue_size(); ++i)
    out.removed.push_back({QueueId(h.removed_queue(i)), CatalogIndex(h.removed_at(i))});
  out.forget_removed = CatalogIndex(h.forget_removed());
  for (std::uint64_t queue : h.consumed_queue())
    out.consumed.push_back(QueueId(queue));
  for (std::uint64_t stream : h.refuses_producers())
    out.refuses_producers.emplace_back(stream);
  if (!get_drops(h, out.drops)) return "expelled messages";
  if (!get_returns(h, out.returns)) return "returned messages";
  Delta number;
  for (int i = 0; i < h.dead_done_queue_size(); ++i)
    out.dead_done.push_back({QueueId(h.dead_done_queue(i)),
                             queue::DeadLetterNumber(number.add(h.dead_done_number(i)))});
  for (int i = 0; i < h.read_queue_size(); ++i)
    out.read_through.push_back({QueueId(h.read_queue(i)), h.read_tag(i), Ordinal(h.read_next(i))});
  if (!get_offset_kinds(h, out.read_through)) return "kinds of offsets";
  for (std::uint32_t reset : h.read_reset()) {
    if (reset >= out.read_through.size()) return "resets";
    out.read_through[reset].reset = true;
  }
  for (int i = 0; i < h.reset_term_size(); ++i)
    out.read_through[h.read_reset(i)].reset_at = {Term(h.reset_term(i)), h.reset_counter(i)};
  for (int i = 0; i < h.use_queue_size(); ++i)
    out.uses.push_back({QueueId(h.use_queue(i)), Stamp(h.use_unused_since(i))});
  return std::nullopt;
}

// Constructing a header and its verdicts costs more than clearing them, so each thread reuses one.
// A large one is replaced, because it would keep its memory.
class ReusedEntryHeader {
 public:
  ReusedEntryHeader() = default;
  ReusedEntryHeader(const ReusedEntryHeader&) = delete;
  ReusedEntryHeader& operator=(const ReusedEntryHeader&) = delete;
  ~ReusedEntryHeader() {
    if (encoded_bytes > max_reused_bytes) proto::EntryHeader().Swap(&header);
  }

  proto::EntryHeader& header = of_this_thread();
  std::size_t encoded_bytes = SIZE_MAX;  // counts as large until the caller sets it

 private:
  static constexpr std::size_t max_reused_bytes = 1024;
  static proto::EntryHeader& of_this_thread() {
    thread_local proto::EntryHeader reused;
    return reused;
  }
};

std::string compressed_entry(std::string_view header, const std::vector<EntryBatch>& batches) {
  std::vector<std::string_view> pieces{header};
  for (const EntryBatch& batch : batches)
    pieces.push_back(batch.compressed.empty() ? batch.blob.view() : batch.compressed.view());
  return join_compressed(pieces);
}

}  // namespace

std::shared_ptr<const std::string> encode_entry(const QueueEntry& entry) {
  ReusedEntryHeader reused;
  proto::EntryHeader& header = reused.header;
  header.Clear();
  header.set_version(version_of(entry));
  header.set_stamp_ms(entry.stamp.value);
  header.set_standstill_ms(entry.standstill_ms);
  for (const QueueCreate& create : entry.creates) {
    auto* out = header.add_create();
    out->set_queue(create.queue.value);
    out->set_settings(create.settings);
  }
  for (const QueueCreate& configure : entry.configures) {
    auto* out = header.add_configure();
    out->set_queue(configure.queue.value);
    out->set_settings(configure.settings);
  }
  header.set_policies_at(entry.policies_at.value);
  if (entry.stores_arrivals) header.set_stores_arrivals(true);
  for (QueueId stream : entry.refuses_producers)
    header.add_refuses_producers(stream.value);
  put_own(entry, header);
  put_ledgers(entry, header);
  std::size_t octets = 0;
  bool compressed = false;
  for (const EntryBatch& batch : entry.batches) {
    put_verdicts(batch, *header.add_batch());
    octets += batch.blob.size();
    compressed |= !batch.compressed.empty();
  }
  std::string out = frame(header, compressed ? 0 : octets);
  reused.encoded_bytes = out.size();
  if (compressed) return std::make_shared<const std::string>(compressed_entry(out, entry.batches));
  for (const EntryBatch& batch : entry.batches)
    out.append(batch.blob.view());
  return std::make_shared<const std::string>(std::move(out));
}

Result<QueueEntry> decode_entry(const std::shared_ptr<const std::string>& data) {
  if (!data) return malformed_entry("no data");
  return decode_entry_slice(Bytes(data, *data));
}

Result<QueueEntry> decode_entry_slice(Bytes data) {
  Bytes plain = std::move(data);
  if (raft::is_compressed(plain.view())) {
    auto decompressed = decompress(plain.view());
    if (!decompressed) return malformed_entry("compression");
    plain = Bytes(*std::move(decompressed));
  }
  ReusedEntryHeader reused;
  proto::EntryHeader& header = reused.header;
  auto octets = unframe(plain.view(), header);
  if (!octets) return malformed_entry("header");
  reused.encoded_bytes = plain.size() - octets->size();
  if (header.version() == 0 || header.version() > command_version)
    return malformed_entry("version");
  QueueEntry entry;
  entry.stamp = Stamp(header.stamp_ms());
  entry.standstill_ms = header.standstill_ms();
  entry.enables_stream_timers = header.version() >= stream_timers_version;
  entry.stores_arrivals = header.stores_arrivals();
  for (const auto& create : header.create())
    entry.creates.push_back({QueueId(create.queue()), create.settings()});
  for (const auto& configure : header.configure())
    entry.configures.push_back({QueueId(configure.queue()), configure.settings()});
  entry.policies_at = CatalogIndex(header.policies_at());
  if (auto wrong = get_own(header, entry)) return malformed_entry(*wrong);
  if (!get_ledgers(header, entry)) return malformed_entry("ledgers");
  Bytes rest(plain.owner(), *octets);
  entry.batches.reserve(static_cast<std::size_t>(header.batch_size()));
  for (const auto& in : header.batch()) {
    if (in.length() > rest.size()) return malformed_entry("lengths");
    EntryBatch batch;
    batch.session = {NodeId(in.node()), Incarnation(in.incarnation())};
    batch.number = BatchNumber(in.number());
    batch.released = BatchNumber(in.released());
    if (auto wrong = get_verdicts(in, batch.verdicts)) return malformed_entry(*wrong);
    batch.blob = rest.slice(0, in.length());
    rest = rest.slice(in.length(), rest.size() - in.length());
    entry.batches.push_back(std::move(batch));
  }
  if (!rest.empty()) return malformed_entry("left-over bytes");
  return entry;
}

}  // namespace warren::queue_group
