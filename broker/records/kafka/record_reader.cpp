#include "broker/records/kafka/record_reader.h"

#include <fmt/format.h>

#include "broker/records/decompressor.h"
#include "broker/records/kafka/compression.h"

namespace warren::records::kafka {

namespace {

// Reads the fields of records. Each function returns false if its field is malformed.
class FieldCursor {
 public:
  explicit FieldCursor(std::string_view bytes) : at_(bytes.data()), end_(at_ + bytes.size()) {}

  std::string_view rest() const { return {at_, end_}; }

  // Clients refuse a number of 32 bits that takes more than five bytes.
  template <int max_bytes = 5>
  [[gnu::always_inline]] bool number(std::int64_t& value) {
    std::uint64_t bits = 0;
    for (int i = 0; i < max_bytes && at_ != end_; ++i) {
      const auto byte = static_cast<std::uint8_t>(*at_++);
      bits |= std::uint64_t{byte & 0x7fu} << (7 * i);
      if (byte >= 0x80) continue;
      value = static_cast<std::int64_t>(bits >> 1) ^ -static_cast<std::int64_t>(bits & 1);
      return true;
    }
    return false;
  }
  [[gnu::always_inline]] bool bytes(NullableBytes& value) {
    std::int64_t size = 0;
    if (!number(size) || size < -1 || size > end_ - at_) return false;
    value.reset();
    if (size < 0) return true;
    value.emplace(at_, static_cast<std::size_t>(size));
    at_ += size;
    return true;
  }
  bool skip_byte() {
    if (at_ == end_) return false;
    ++at_;
    return true;
  }
  [[gnu::always_inline]] bool header(Header& header) {
    NullableBytes name;
    if (!bytes(name) || !name) return false;
    header.name = *name;
    return bytes(header.value);
  }

 private:
  const char* at_;
  const char* end_;
};

// Returns the offset delta, or -1 if the record is malformed.
std::int64_t read_record(std::string_view bytes, const BatchHead& head, Record& record) {
  FieldCursor in(bytes);
  std::int64_t time_delta = 0, offset_delta = 0, headers = 0;
  if (!in.skip_byte() || !in.number<10>(time_delta) || !in.number(offset_delta) ||
      !in.bytes(record.key) || !in.bytes(record.value) || !in.number(headers) || headers < 0)
    return -1;
  record.headers = in.rest();
  record.header_count = static_cast<std::uint32_t>(headers);
  for (Header header; headers > 0; --headers)
    if (!in.header(header)) return -1;
  record.offset_delta = static_cast<std::uint32_t>(offset_delta);
  // The sum wraps, as it does in the clients.
  record.timestamp_ms =
      head.has_append_time()
          ? head.max_timestamp_ms
          : static_cast<std::int64_t>(static_cast<std::uint64_t>(head.base_timestamp_ms) +
                                      static_cast<std::uint64_t>(time_delta));
  return in.rest().empty() ? offset_delta : -1;
}

bool is_readable(const BatchHead& head, std::size_t batch_bytes) {
  return head.magic == 2 && head.length >= 0 &&
         static_cast<std::size_t>(head.length) + uncounted_bytes == batch_bytes &&
         head.last_offset_delta >= 0 &&
         static_cast<std::uint32_t>(head.last_offset_delta) < max_batch_offsets &&
         head.records >= 0 && head.records <= head.last_offset_delta + 1;
}

}  // namespace

RecordReader::RecordReader(std::string_view batch) {
  const std::optional<BatchHead> head = BatchHead::decode(batch);
  if (!head || !is_readable(*head, batch.size())) {
    fault_ = Fault::head;
    return;
  }
  head_ = *head;
  rest_ = batch.substr(head_bytes);
  if (head_.compression() != Compression::none) {
    const Unpacking result =
        unpack_records(head_.compression(), rest_, max_unpacked_bytes, unpacked_);
    if (result == Unpacking::malformed) fault_ = Fault::compression;
    if (result == Unpacking::too_large) fault_ = Fault::too_large;
    rest_ = unpacked_;
  }
  unpacked_bytes_ = rest_.size();
}

bool RecordReader::next(Record& record) {
  if (fault_ != Fault::none) return false;
  if (taken_ == head_.records) {
    if (!rest_.empty()) fault_ = Fault::record;
    return false;
  }
  FieldCursor in(rest_);
  NullableBytes bytes;
  const std::int64_t delta = in.bytes(bytes) && bytes ? read_record(*bytes, head_, record) : -1;
  if (delta < min_delta_ || delta > head_.last_offset_delta) {
    fault_ = Fault::record;
    return false;
  }
  rest_ = in.rest();
  min_delta_ = delta + 1;
  ++taken_;
  return true;
}

Result<void> RecordReader::result() const {
  constexpr ReplyCode malformed = ReplyCode::precondition_failed;
  switch (fault_) {
    case Fault::none:
      return {};
    case Fault::head:
      return fail(malformed, "the head of a record batch is malformed");
    case Fault::compression:
      return fail(malformed, fmt::format("the records of a batch are not {} data, as it announces",
                                         name_of(head_.compression())));
    case Fault::too_large:
      return fail(ReplyCode::content_too_large,
                  fmt::format("a batch unpacks to more than {} bytes: put fewer records into it",
                              max_unpacked_bytes));
    case Fault::record:
      break;
  }
  if (taken_ == head_.records)
    return fail(malformed, fmt::format("a batch has data behind its {} records", taken_));
  return fail(malformed, fmt::format("record {} of a batch of {} is missing or malformed", taken_,
                                     head_.records));
}

std::optional<Header> take_header(std::string_view& headers) {
  FieldCursor in(headers);
  Header header;
  if (!in.header(header)) return std::nullopt;
  headers = in.rest();
  return header;
}

Result<std::optional<Record>> find_time(std::string_view batch, std::uint32_t from_delta,
                                        std::int64_t timestamp_ms) {
  RecordReader reader(batch);
  for (Record record; reader.next(record);)
    if (record.offset_delta >= from_delta && record.timestamp_ms >= timestamp_ms)
      return Record{.offset_delta = record.offset_delta, .timestamp_ms = record.timestamp_ms};
  if (const Result<void> read = reader.result(); !read) return std::unexpected(read.error());
  return std::nullopt;
}

}  // namespace warren::records::kafka
