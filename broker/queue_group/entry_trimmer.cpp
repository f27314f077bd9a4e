#include "broker/queue_group/entry_trimmer.h"

#include <algorithm>
#include <iterator>
#include <map>
#include <set>

#include "broker/queue_group/codec/compression.h"
#include "broker/queue_group/codec/publish_columns.h"
#include "broker/queue_group/codec/wire.h"
#include "proto/command.pb.h"

namespace warren::queue_group {
namespace {

constexpr std::size_t load_bytes = 4u << 20;  // how much of a snapshot is loaded at a time

// Kinds of a batch's runs (proto/command.proto).
constexpr std::uint64_t trimmed_publish_kind = 0;

// Trims one batch of an entry.
class BatchTrimmer {
 public:
  explicit BatchTrimmer(std::uint64_t first_slot) : slot_(first_slot) {}

  // Returns nullopt if the batch is malformed or contains parts of large bodies.
  std::optional<std::string> run(std::string_view blob, const WantedSlot& wanted) {
    auto bytes = unframe(blob, header_);
    if (!bytes || !read_strings(*bytes) || !read_envelopes()) return std::nullopt;
    // A consumer that is receiving a large body may still request a part that nothing references,
    // and would mistake an emptied part for the real one.
    if (header_.part_upload_size() > 0) return std::nullopt;
    const std::uint64_t factor = run_factor(header_.version());
    google::protobuf::RepeatedField<std::uint64_t> order;
    for (std::uint64_t run : header_.order()) {
      if (run % factor != trimmed_publish_kind) continue;
      for (std::uint64_t left = run / factor; left > 0; --left)
        if (!publish(wanted)) return std::nullopt;
      order.Add(run);
    }
    if (publish_ != header_.publish_envelope_size() || !rest_.empty()) return std::nullopt;
    header_.mutable_order()->Swap(&order);
    return write();
  }
  std::uint64_t next_slot() const { return slot_; }

 private:
  bool read_strings(std::string_view bytes) {
    for (std::uint32_t size : header_.string_size()) {
      if (size > bytes.size()) return false;
      strings_.push_back(bytes.substr(0, size));
      bytes.remove_prefix(size);
    }
    // Keep every string, except properties, native slices, annotations and the payloads of parts.
    used_.assign(strings_.size(), true);
    for (const auto* column : {&header_.publish_properties(), &header_.native_slice(),
                               &header_.settle_annotations(), &header_.command_payload()})
      for (std::uint32_t at : *column)
        if (at < used_.size()) used_[at] = false;
    for (const auto* column :
         {&header_.envelope_exchange(), &header_.envelope_routing_key(), &header_.publisher()})
      for (std::uint32_t at : *column)
        if (at < used_.size()) used_[at] = true;
    rest_ = bytes;
    return true;
  }
  bool read_envelopes() {
    std::uint64_t first = 0;
    for (std::uint32_t count : header_.envelope_queues()) {
      first_queue_.push_back(first);
      first += count;
    }
    return first == static_cast<std::uint64_t>(header_.envelope_queue_size()) &&
           header_.publish_properties_size() == header_.publish_envelope_size() &&
           header_.native_slice_size() == header_.native_publish_size() &&
           header_.publish_body_size_size() == header_.publish_envelope_size();
  }
  bool publish(const WantedSlot& wanted) {
    if (publish_ >= header_.publish_envelope_size()) return false;
    const std::uint32_t envelope = header_.publish_envelope(publish_);
    const std::uint32_t properties = header_.publish_properties(publish_);
    const std::uint64_t size = header_.publish_body_size(publish_);
    if (envelope >= first_queue_.size() || properties >= used_.size() || size > rest_.size())
      return false;
    const std::optional<std::uint32_t> slice = take_native_slice();
    if (slice && *slice >= used_.size()) return false;
    queues_.clear();
    for (std::uint32_t i = 0; i < header_.envelope_queues(static_cast<int>(envelope)); ++i)
      queues_.push_back(
          QueueId(header_.envelope_queue(static_cast<int>(first_queue_[envelope] + i))));
    if (wanted(Slot(static_cast<std::uint32_t>(slot_++)), queues_)) {
      bodies_.push_back(rest_.substr(0, size));
      used_[properties] = true;
      if (slice) used_[*slice] = true;
    } else {
      header_.set_publish_body_size(publish_, 0);
    }
    rest_.remove_prefix(size);
    ++publish_;
    return true;
  }
  std::optional<std::uint32_t> take_native_slice() {
    if (native_ == header_.native_publish_size() ||
        header_.native_publish(native_) != static_cast<std::uint32_t>(publish_))
      return std::nullopt;
    return header_.native_slice(native_++);
  }
  std::string write() {
    header_.clear_transaction_step();
    header_.clear_message_change();
    for (auto* column : {header_.mutable_settle_queue(), header_.mutable_purge_queue(),
                         header_.mutable_seal_queue(), header_.mutable_drop_upload(),
                         header_.mutable_hold_name(), header_.mutable_hold_queue(),
                         header_.mutable_hold_entry(), header_.mutable_restored_to()})
      column->Clear();
    for (auto* column : {header_.mutable_settle_kind(), header_.mutable_settle_count(),
                         header_.mutable_seal_flags(), header_.mutable_hold_slot(),
                         header_.mutable_annotated_settle(), header_.mutable_settle_annotations(),
                         header_.mutable_command_part(), header_.mutable_command_payload(),
                         header_.mutable_restored_command()})
      column->Clear();
    for (auto* column : {header_.mutable_held_entry(), header_.mutable_held_slot(),
                         header_.mutable_held_term(), header_.mutable_held_counter()})
      column->Clear();
    std::size_t bytes = 0;
    for (std::size_t i = 0; i < strings_.size(); ++i) {
      if (!used_[i]) header_.set_string_size(static_cast<int>(i), 0);
      bytes += used_[i] ? strings_[i].size() : 0;
    }
    for (std::string_view body : bodies_)
      bytes += body.size();
    std::string out = frame(header_, bytes);
    for (std::size_t i = 0; i < strings_.size(); ++i)
      if (used_[i]) out.append(strings_[i]);
    for (std::string_view body : bodies_)
      out.append(body);
    return out;
  }

  std::uint64_t slot_;
  proto::BatchHeader header_;
  std::vector<std::string_view> strings_;
  std::vector<bool> used_;
  std::vector<std::uint64_t> first_queue_;  // of each envelope
  std::string_view rest_;
  std::vector<std::string_view> bodies_;
  std::vector<QueueId> queues_;
  int publish_ = 0, native_ = 0;
};

// Tells which slots of one entry a queue has, apart from those in the pages of a stream's index.
class UnpagedSlots {
 public:
  explicit UnpagedSlots(EntryIndex entry) : entry_(entry) {}

  bool contains(const queue::QueueRecord& record, Slot slot) {
    const stream_log::Index* index = record.messages.log();
    if (index == nullptr) {
      const auto message = record.messages.find({entry_, slot});
      return message && record.place_of(*message) == message->id;
    }
    if (streams_.insert(record.id).second)
      index->for_each_unpaged([&](const stream_log::Row& row) {
        if (row.id.entry == entry_) slots_.emplace(record.id, row.id.slot);
        return true;
      });
    return slots_.contains({record.id, slot}) ||
           record.messages.top().messages.find({entry_, slot}).has_value();
  }

 private:
  const EntryIndex entry_;
  std::set<QueueId> streams_;  // whose slots are listed
  std::set<std::pair<QueueId, Slot>> slots_;
};

// Regrouping and aborts give a page a revision too, but all rows of all streams would overfill the
// filter.
bool has_lost_records(const stream_log::PageView& page) {
  const stream_log::PageSummary& summary = page.summary;
  if (!summary.revision) return false;
  if (summary.totals.rows < QueueParts::default_span) return true;
  if (summary.totals.records == summary.end.value - summary.first.value) return false;
  // The totals also omit markers and aborted rows.
  auto is_whole = [next = summary.first](const stream_log::Row& row) mutable {
    return std::exchange(next, row.end()) == row.offset && row.removed == 0;
  };
  return !stream_log::for_each_encoded(page.rows, Ordinal(), is_whole);
}

// Tells which slots of one entry may be in the pages of a stream's index. A page that was never
// cleaned is assumed to have all that were published to its stream.
class PagedSlots {
 public:
  PagedSlots(EntryIndex entry, const SlotFilter& cleaned,
             const std::set<std::pair<QueueId, Ordinal>>& cleaned_pages)
      : entry_(entry), cleaned_(cleaned), cleaned_pages_(cleaned_pages) {}

  bool may_contain(const queue::QueueRecord& record, Slot slot) {
    const stream_log::Index* index = record.messages.log();
    if (index == nullptr) return false;
    const bool is_rewritten = record.cleaning->changed_at || record.cleaning->regrouped_at;
    if (!is_rewritten || cleaned_.may_contain(record.id, {entry_, slot})) return true;
    const auto [known, is_new] = is_in_uncleaned_page_.try_emplace(record.id);
    if (is_new)
      known->second = std::ranges::any_of(index->pages(), [this](const auto& page) {
        return page->summary.may_refer_to(entry_) &&
               !cleaned_pages_.contains({page->summary.stream, page->summary.first});
      });
    return known->second;
  }

 private:
  const EntryIndex entry_;
  const SlotFilter& cleaned_;
  const std::set<std::pair<QueueId, Ordinal>>& cleaned_pages_;
  std::map<QueueId, bool> is_in_uncleaned_page_;
};

std::optional<std::string> trim_plain_entry(std::string_view data, const WantedSlot& wanted) {
  proto::EntryHeader header;
  auto rest = unframe(data, header);
  if (!rest || header.version() == 0 || header.version() > command_version) return std::nullopt;
  proto::EntryHeader kept;
  kept.set_version(header.version());
  kept.set_stamp_ms(header.stamp_ms());
  std::vector<std::string> blobs;
  std::size_t bytes = 0;
  std::uint64_t slot = 0;
  for (const proto::BatchVerdict& batch : header.batch()) {
    if (batch.length() > rest->size()) return std::nullopt;
    BatchTrimmer trimmer(slot);
    auto blob = trimmer.run(rest->substr(0, batch.length()), wanted);
    if (!blob) return std::nullopt;
    rest->remove_prefix(batch.length());
    // A batch without messages can be omitted: later slots keep their numbers.
    if (trimmer.next_slot() == slot) continue;
    slot = trimmer.next_slot();
    auto* out = kept.add_batch();
    out->set_node(batch.node());
    out->set_incarnation(batch.incarnation());
    out->set_number(batch.number());
    out->set_length(blob->size());
    bytes += blob->size();
    blobs.push_back(*std::move(blob));
  }
  if (!rest->empty()) return std::nullopt;
  std::string out = frame(kept, bytes);
  for (const std::string& blob : blobs)
    out.append(blob);
  return out;
}

}  // namespace

// Only an entry that is already compressed proves that the feature level allows compression.
std::optional<std::string> trim_entry(std::string_view data, const WantedSlot& wanted) {
  if (!raft::is_compressed(data)) return trim_plain_entry(data, wanted);
  auto trimmed = trim_plain_entry(decompress(data).value_or(""), wanted);
  if (!trimmed) return std::nullopt;
  if (auto compressed = compress(*trimmed)) return compressed;
  return trimmed;
}

std::unique_ptr<storage::RecordTrimmer> EntryTrimmer::make(raft::GroupId group,
                                                           storage::SnapshotReader& snapshot,
                                                           const IndexGauge& gauge) {
  if (group.value == catalog_group_id.value) return nullptr;
  auto made = from_parts([&snapshot] { return snapshot.next_parts(load_bytes); }, gauge);
  if (!snapshot.error().empty()) return nullptr;
  return made;
}

std::unique_ptr<storage::RecordTrimmer> EntryTrimmer::from_parts(
    const std::function<std::vector<storage::SnapshotPart>()>& next_parts,
    const IndexGauge& gauge) {
  std::unique_ptr<EntryTrimmer> made(new EntryTrimmer(gauge));
  // With a reader, the state keeps only the summaries of pages. Nothing here asks for their rows.
  made->state_.read_parts_with([](const std::string&) { return std::nullopt; });
  for (auto parts = next_parts(); !parts.empty(); parts = next_parts())
    for (const storage::SnapshotPart& part : parts) {
      // Replicated parts hold no references, and a second copy would double their memory.
      if (PartSet::is_part_key(part.key)) continue;
      if (!made->state_.restore(part.key, part.octets)) return nullptr;
      if (part.key.starts_with(stream_log::page_key_prefix)) made->count_paged(part.octets);
    }
  made->cleaned_.shrink();
  const queue::Machine& machine = made->state_.machine();
  machine.dead_letters().for_each(
      [&](const queue::DeadLetter& letter) { made->dead_letters_.push_back(letter.message); });
  std::ranges::sort(made->dead_letters_);
  machine.for_each_queue([&](const queue::QueueRecord& record) {
    for (const auto& [first, run] : record.places->runs())
      made->regrouped_[run.first_place] = {&record, first};
  });
  return made;
}

void EntryTrimmer::count_paged(std::string_view page) {
  const auto view = stream_log::PageView::decode(page);
  if (!view) return;
  view->for_each_reference(
      [this](EntryIndex entry, std::uint64_t rows) { paged_.add(entry, rows); });
  paged_meter_.set(paged_.memory_octets());
  auto add = [&](const stream_log::Row& row) {
    cleaned_.add(view->summary.stream, row.id);
    return true;
  };
  if (!has_lost_records(*view)) return;
  cleaned_pages_.emplace(view->summary.stream, view->summary.first);
  stream_log::for_each_encoded(view->rows, Ordinal(), add);
}

bool EntryTrimmer::is_place_of_message(MessageId place) const {
  const auto next = regrouped_.upper_bound(place);
  if (next == regrouped_.begin() || std::prev(next)->first.entry != place.entry) return false;
  const auto& [first_place, run] = *std::prev(next);
  const auto& [record, first] = run;
  const auto message = record->messages.find(first.next(place.slot.value - first_place.slot.value));
  return message && record->place_of(*message) == place;
}

std::size_t EntryTrimmer::size() const {
  return state_.machine().live_entries().size();
}

std::vector<raft::Index> EntryTrimmer::sample(std::size_t count, raft::Index end) const {
  std::vector<raft::Index> found;
  const std::uint64_t step = size() / std::max<std::size_t>(count, 1) + 1;
  std::uint64_t at = 0;
  state_.machine().live_entries().for_each(EntryIndex(), [&](EntryIndex entry) {
    if (entry.value >= end.value) return false;
    if (at++ % step == 0) found.emplace_back(entry.value);
    return true;
  });
  return found;
}

std::optional<std::string> EntryTrimmer::without_settled(EntryIndex entry, std::string_view data,
                                                         std::uint64_t& slots) const {
  const queue::Machine& machine = state_.machine();
  const std::uint64_t paged = paged_.references(entry);
  std::uint64_t references = 0, may_be_paged = 0;
  UnpagedSlots unpaged(entry);
  PagedSlots in_pages(entry, cleaned_, cleaned_pages_);
  slots = 0;
  auto trimmed = trim_entry(data, [&](Slot slot, std::span<const QueueId> queues) {
    ++slots;
    const MessageId id{entry, slot};
    std::uint64_t found = std::ranges::equal_range(dead_letters_, id).size();
    if (is_place_of_message(id)) ++found;
    std::set<QueueId> once(queues.begin(), queues.end());
    std::uint64_t unknown = 0;
    for (QueueId queue : once) {
      const queue::QueueRecord* record = machine.find(queue);
      if (record == nullptr) continue;
      if (unpaged.contains(*record, slot))
        ++found;
      else if (paged > 0 && in_pages.may_contain(*record, slot))
        ++unknown;
    }
    references += found;
    may_be_paged += unknown;
    return found + unknown > 0;
  });
  // Keep the entry if some references were not found: delayed and prepared messages are not
  // searched, nor are kinds that a later version may add.
  if (references + paged != machine.live_entries().references(entry) || may_be_paged < paged)
    return std::nullopt;
  return trimmed;
}

std::size_t EntryTrimmer::weigh(raft::Index index, std::string_view data) {
  std::uint64_t slots = 0;
  const auto trimmed = without_settled(EntryIndex(index.value), data, slots);
  ++sampled_;
  slots_ += slots;
  return trimmed ? std::min(trimmed->size(), data.size()) : data.size();
}

bool EntryTrimmer::may_be_sparse(raft::Index index) const {
  const std::uint64_t references =
      state_.machine().live_entries().references(EntryIndex(index.value));
  return references != 0 && references * sampled_ * 4 <= slots_ * 3;
}

std::optional<std::string> EntryTrimmer::trim(raft::Index index, std::string_view data) const {
  std::uint64_t slots = 0;
  auto trimmed = without_settled(EntryIndex(index.value), data, slots);
  if (!trimmed || trimmed->size() > data.size() / 3 * 2) return std::nullopt;
  return trimmed;
}

}  // namespace warren::queue_group
