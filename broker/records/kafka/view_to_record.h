// ViewToRecord: converts messages of the other protocols to Kafka's records. It reuses its buffers
// for the next message. Pure: any thread, one at a time.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "broker/amqp10_codec/basic_view.h"
#include "broker/amqp_codec/table.h"
#include "broker/base/bytes.h"
#include "broker/records/kafka/batch_writer.h"
#include "broker/records/record_view.h"

namespace warren::records::kafka {

class ViewToRecord {
 public:
  // `stream` must outlive this. A message that was sent straight to it gets no routing key.
  explicit ViewToRecord(std::string_view stream) : stream_(stream) {}

  // `arrived_ms` is the time of a message that does not carry a record's. The result lives until
  // the next call, and may point into `view`.
  const Record& convert(const RecordView& view, std::uint64_t arrived_ms);
  // Adds a message whose whole body is `body`, and not `view.body`. The batch shares those bytes.
  void add_shared(BatchWriter& batch, const RecordView& view, std::uint64_t arrived_ms,
                  std::span<const Bytes> body);

 private:
  // Returns how many bytes at the start of the body are not part of the value.
  std::size_t convert_head(const RecordView& view, std::uint64_t arrived_ms,
                           std::string_view body_start, std::size_t body_bytes);
  void add_fields(std::string_view fields);
  bool take_own_field(const amqp::TableWalk::RawField& field);
  void add_other_headers(const amqp::TableWalk::RawField& list, std::string_view fields);
  void add_properties(const RecordView& view, const amqp10::BasicView& basic);
  void add_native_properties(std::string_view native);
  void add_header(std::string_view name, const NullableBytes& value);
  void add_if_present(std::string_view name, const std::optional<std::string_view>& text);
  template <typename Number>
  void add_number(std::string_view name, const std::optional<Number>& number);

  const std::string_view stream_;
  Record record_;
  bool has_own_time_ = false, is_marked_null_ = false;
  std::string key_, headers_, text_;
};

}  // namespace warren::records::kafka
