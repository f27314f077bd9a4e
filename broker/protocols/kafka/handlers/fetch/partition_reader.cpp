#include "broker/protocols/kafka/handlers/fetch/partition_reader.h"

#include <algorithm>
#include <utility>

#include "broker/records/kafka/batch_head.h"
#include "broker/records/kafka/marker.h"

namespace warren::kafka {

namespace {

using service::BodyPiece;

bool is_stored_record_batch(const service::LogItem& item) {
  return item.content.is_batch() && format_of(item.content.native) == NativeFormat::record_batch;
}

// Markers and aborted records count, because Kafka's clients get them.
std::uint64_t records_in_row(const stream_log::Row& row) {
  return row.records - row.removed;
}

// A piece of a large row, which is fetched when the socket has room for it.
class StoredPieceBody final : public LargeBody {
 public:
  StoredPieceBody(service::Log& log, GroupId group, const BodyPiece::Stored& piece,
                  std::shared_ptr<const void> hold)
      : log_(log), group_(group), piece_(piece), hold_(std::move(hold)) {}

  void read_next(Done<Bytes> done) override {
    log_.read_part(group_, piece_.part.at,
                   [piece = piece_, done](const Result<std::optional<queue::Content>>& part) {
                     if (!part) return done(std::unexpected(part.error()));
                     if (const auto bytes = piece.cut_from(*part)) return done(*bytes);
                     done(fail(ReplyCode::not_found, "a large batch was deleted as it was sent"));
                   });
  }

 private:
  service::Log& log_;
  const GroupId group_;
  const BodyPiece::Stored piece_;
  const std::shared_ptr<const void> hold_;
};

}  // namespace

// Kafka has a marker where Warren has a final gap, and clients mishandle a response without any
// record: librdkafka takes it for a truncated one, kafkajs repeats its request, and kafka-go goes
// back to offset 1. The marker's producer has no transaction, so it aborts nothing.
std::string gap_batch(Ordinal end, const catalog::LeaderEpochs& epochs) {
  std::string batch = records::kafka::make_marker({.number = 1}, false, 0).body;
  const Ordinal last(end.value - 1);
  std::ranges::copy(records::kafka::placed_prefix(last.value, batch.size(), epochs.at(last)),
                    batch.begin());
  return batch;
}

PartitionReader::PartitionReader(const Ports& ports, const Task& task)
    : ports_(ports), task_(task), next_(task.from) {
  read();
}

PartitionReader::~PartitionReader() {
  if (read_) ports_.log.cancel(read_);
}

// The destructor cancels the read, so it needs no guard. The caller knows about pauses.
void PartitionReader::read() {
  const std::size_t bytes =
      std::min(task_.stored_bytes - std::min(task_.stored_bytes, read_bytes_), task_.max_bytes);
  read_ = ports_.log.read({.stream = task_.stream,
                           .from = next_,
                           .max_bytes = static_cast<std::uint32_t>(bytes),
                           .waits = false,
                           .obeys_pause = false,
                           .isolation = task_.isolation,
                           .known_end = task_.awaits_own_replica ? task_.end : Ordinal()},
                          [this](Result<service::LogPage> page) { on_page(std::move(page)); });
}

void PartitionReader::on_page(Result<service::LogPage> page) {
  read_ = {};
  if (!page) return finish(page.error());
  if (page->first > next_ && !task_.is_compacted) {
    outcome_.is_out_of_range = outcome_.batches.empty();
    return finish();
  }
  // Later rows would lie above the high watermark or the stable offset of the response.
  std::erase_if(page->items, [this](const auto& item) { return item.row.offset >= task_.end; });
  if (page->items.empty()) {
    outcome_.is_gap = !has_record_;
    return finish();
  }
  for (const service::LogItem& item : page->items) {
    const stream_log::Row& row = item.row;
    read_bytes_ += std::size_t{row.size} + row.properties;
    has_record_ |= row.offset.next(records_in_row(row)) > std::max(row.offset, task_.from);
  }
  // A migration or a restore leaves an empty batch if it cuts one behind its last record.
  std::erase_if(page->items, [](const auto& item) { return records_in_row(item.row) == 0; });
  next_ = page->next;
  page_ = *std::move(page);
  taken_ = 0;
  go_on();
}

bool PartitionReader::fits(std::size_t bytes) const {
  return outcome_.batches.size() + bytes <= task_.max_bytes ||
         (task_.may_exceed && outcome_.batches.empty());
}

void PartitionReader::go_on() {
  for (; taken_ < page_.items.size(); ++taken_) {
    const service::LogItem& item = page_.items[taken_];
    const bool is_stored = is_stored_record_batch(item);
    if (!fits(item.row.size)) return finish();
    if (!item.parts.empty() && (!is_stored || item.row.size <= service::largest_kept_body))
      return load_parts();
    if (is_stored) {
      add_stored(item, {});
      continue;
    }
    std::vector<service::StoredRow> rows;
    for (service::LogItem& one : std::span(page_.items).subspan(taken_)) {
      if (!one.parts.empty() || is_stored_record_batch(one)) break;
      rows.push_back({one.row, std::move(one.content), {}});
    }
    return convert(std::move(rows));
  }
  const bool wants_more = !has_record_ || (task_.is_exact && read_bytes_ < task_.stored_bytes);
  if (wants_more && next_ < task_.end) return read();
  outcome_.is_gap =
      !has_record_ && (page_.items.empty() || page_.items.back().row.end() < task_.end);
  finish();
}

// Without `parts`, a large body is sent from their places.
void PartitionReader::add_stored(const service::LogItem& item, const std::vector<Bytes>& parts) {
  const stream_log::Row& row = item.row;
  std::vector<BodyPiece> pieces;
  for (std::size_t i = 0; i < item.parts.size(); ++i)
    pieces.push_back(parts.empty()
                         ? BodyPiece{{}, BodyPiece::Stored{item.parts[i], 0, item.parts[i].size}}
                         : BodyPiece{parts[i]});
  pieces.push_back({Bytes(item.content.owner, item.content.body)});
  add_batch(row.offset, row.end(), row.size, pieces);
  outcome_.records +=
      std::min<std::uint64_t>(row.stored_records(), row.end().value - task_.from.value);
}

// The pieces are a whole batch of the page's next item, or begin with that item.
void PartitionReader::add_batch(Ordinal offset, Ordinal end, std::size_t bytes,
                                const std::vector<BodyPiece>& pieces) {
  // Converted rows may span two epochs. The older one would make their reader go back.
  const std::int32_t epoch = task_.epochs.at(Ordinal(end.value - 1));
  const auto prefix = records::kafka::placed_prefix(offset.value, bytes, epoch);
  outcome_.batches.append(std::string_view(prefix.data(), prefix.size()));
  std::size_t replaced = prefix.size();
  std::shared_ptr<const void> hold;
  for (const BodyPiece& piece : pieces) {
    const std::size_t whole = piece.stored ? piece.stored->size : piece.bytes.size();
    const std::size_t skipped = std::min(replaced, whole), size = whole - skipped;
    replaced -= skipped;
    if (!piece.stored) {
      outcome_.batches.append(piece.bytes.slice(skipped, size));
      continue;
    }
    if (!hold) hold = ports_.hold(page_.group, task_.stream, page_.items[taken_].row.id);
    const BodyPiece::Stored rest{piece.stored->part, piece.stored->begin + skipped, size};
    outcome_.batches.append(std::make_shared<StoredPieceBody>(ports_.log, page_.group, rest, hold),
                            size);
  }
}

void PartitionReader::load_parts() {
  loader_ = std::make_unique<service::PartLoader>(
      ports_.log, ports_.memory_waiters, ports_.memory, page_.group, page_.items[taken_].parts,
      [this](Result<service::PartLoader::Parts> parts) { on_parts(std::move(parts)); });
}

// If the row is gone, the client's next request finds what has taken its place.
void PartitionReader::on_parts(Result<service::PartLoader::Parts> parts) {
  if (!parts) return finish(parts.error());
  if (!*parts) return finish();
  const service::LogItem& item = page_.items[taken_];
  if (!is_stored_record_batch(item)) {
    parts_ = **std::move(parts);
    return convert({{item.row, item.content, parts_}});
  }
  add_stored(item, **parts);
  loader_.reset();
  ++taken_;
  go_on();
}

// Conversion stops only after it has passed its limit, and may unpack a row to many times its size.
void PartitionReader::convert(std::vector<service::StoredRow> rows) {
  constexpr std::size_t expected_growth = 4, expected_row_overhead = 128;
  const std::size_t room = task_.max_bytes - std::min(task_.max_bytes, outcome_.batches.size());
  const std::size_t count = rows.size();
  const std::size_t limit =
      std::min(room / 2, (expected_growth * task_.stored_bytes) + (count * expected_row_overhead));
  ports_.converter.to_record_batches(
      task_.stream, ports_.name_of(task_.stream), std::move(rows), limit,
      guard_.guard([this, count](Result<std::vector<service::ConvertedBatch>> batches) {
        on_converted(std::move(batches), count);
      }));
}

void PartitionReader::on_converted(Result<std::vector<service::ConvertedBatch>> batches,
                                   std::size_t rows) {
  if (!batches) return finish(batches.error());
  const service::LogItem& first = page_.items[taken_];
  for (service::ConvertedBatch& batch : *batches) {
    if (!fits(batch.bytes)) return finish();
    const auto head = records::kafka::BatchHead::decode(batch.pieces.front().view());
    const std::uint64_t offsets = batch.end.value - std::min(batch.end, task_.from).value;
    outcome_.records += std::min(static_cast<std::uint64_t>(head->records), offsets);
    std::vector<BodyPiece> pieces;
    for (Bytes& piece : batch.pieces)
      pieces.push_back({std::move(piece)});
    if (first.row.size > service::largest_kept_body)
      service::refer_to_parts(pieces, parts_, first.parts);
    add_batch(batch.offset, batch.end, batch.bytes, pieces);
  }
  taken_ += rows;
  if (batches->back().end < page_.items[taken_ - 1].row.end()) return finish();
  parts_.clear();
  loader_.reset();
  go_on();
}

void PartitionReader::finish(std::optional<Error> error) {
  if (outcome_.batches.empty()) outcome_.error = std::move(error);
  page_ = {};
  parts_.clear();
  loader_.reset();
  ports_.on_done();
}

}  // namespace warren::kafka
