#include "broker/records/kafka/view_to_record.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <set>
#include <vector>

#include "broker/amqp10_codec/sections.h"
#include "broker/base/utf8.h"
#include "broker/records/kafka/field_text.h"
#include "broker/records/kafka/header_names.h"

namespace warren::records::kafka {

namespace {

using RawField = amqp::TableWalk::RawField;

struct PlainValue {
  std::size_t prefix_bytes = 0;
  bool is_null = false;
};

// Finds the content of a body that is one AMQP 1.0 value: a string, a symbol, a binary or null.
std::optional<PlainValue> plain_value_in(std::string_view body_start, std::size_t body_bytes) {
  const amqp10::Extent extent = amqp10::extent_of(body_start);
  if (extent.status != amqp10::Extent::Status::known || extent.descriptors != 1 ||
      amqp10::descriptor_at(body_start) != amqp10::Descriptor::amqp_value ||
      extent.prefix_bytes + extent.content_bytes != body_bytes)
    return std::nullopt;
  const amqp10::Value value(extent.code, {});
  if (!value.is_null() && !value.as_text() && !value.as_binary()) return std::nullopt;
  return PlainValue{extent.prefix_bytes, value.is_null()};
}

// STOMP clients send every header as a string.
std::optional<std::int64_t> milliseconds_in(const RawField& field) {
  if (field.type != 'S') return amqp::integer_of(field);
  const std::string_view text = field.value.substr(4);
  std::int64_t number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (error != std::errc() || end != text.data() + text.size()) return std::nullopt;
  return number;
}

}  // namespace

const Record& ViewToRecord::convert(const RecordView& view, std::uint64_t arrived_ms) {
  const std::size_t skipped = convert_head(view, arrived_ms, view.body, view.body.size());
  if (record_.value) record_.value = view.body.substr(skipped);
  return record_;
}

void ViewToRecord::add_shared(BatchWriter& batch, const RecordView& view, std::uint64_t arrived_ms,
                              std::span<const Bytes> body) {
  std::vector<Bytes> value;
  std::size_t bytes = 0;
  for (const Bytes& piece : body) {
    bytes += piece.size();
    if (!piece.empty()) value.push_back(piece);
  }
  const std::size_t skipped =
      convert_head(view, arrived_ms, value.empty() ? "" : value.front().view(), bytes);
  if (!record_.value) return batch.add(record_);
  if (skipped > 0) value.front() = value.front().slice(skipped, value.front().size() - skipped);
  batch.add(record_, value);
}

std::size_t ViewToRecord::convert_head(const RecordView& view, std::uint64_t arrived_ms,
                                       std::string_view body_start, std::size_t body_bytes) {
  record_ = {.offset_delta = view.offset_delta,
             .timestamp_ms = static_cast<std::int64_t>(arrived_ms)};
  has_own_time_ = is_marked_null_ = false;
  headers_.clear();
  amqp10::BasicView basic = amqp10::read_basic_view(view.properties);
  add_fields(basic.headers);
  const std::optional<PlainValue> plain = basic.type == amqp10::encoded_body_type
                                              ? plain_value_in(body_start, body_bytes)
                                              : std::nullopt;
  if (plain) basic.type.reset();
  if (has_own_time_ && record_.timestamp_ms >= 0 &&
      basic.timestamp == static_cast<std::uint64_t>(record_.timestamp_ms / 1000))
    basic.timestamp.reset();
  add_properties(view, basic);
  add_native_properties(view.native);
  record_.headers = headers_;
  const std::size_t skipped = plain ? plain->prefix_bytes : 0;
  const bool is_null = body_bytes == skipped && (is_marked_null_ || (plain && plain->is_null));
  if (!is_null) record_.value.emplace();
  return skipped;
}

// No consumer sees BCC. A message that was read from a stream may still have its offset there.
void ViewToRecord::add_fields(std::string_view fields) {
  amqp::TableWalk walk(fields);
  bool has_others = false;
  for (RawField field; walk.next(field);) {
    if (field.name == "BCC" || field.name == "x-stream-offset" || take_own_field(field)) continue;
    if (!is_utf8(field.name)) continue;  // some clients could not decode the whole batch
    if (field.type != 'A' || field.value.size() == 4) {
      add_header(field.name, bytes_of_field(field, text_));
    } else if (field.name == other_headers_header && !has_others) {
      has_others = true;
      add_other_headers(field, fields);
    } else if (const amqp::FieldValue value = value_of_field(field);
               const auto* array = value.get_if<amqp::FieldArray>()) {
      // A copy of a long name for each tiny element could take gigabytes.
      if (array->values.size() * field.name.size() > 4096 + 8 * field.whole.size()) {
        add_header(field.name, bytes_of_value(value, text_));
        continue;
      }
      for (const amqp::FieldValue& element : array->values)
        add_header(field.name, bytes_of_value(element, text_));
    }
  }
}

bool ViewToRecord::take_own_field(const RawField& field) {
  if (field.name == key_header && !record_.key && field.type != 'A') {
    record_.key = bytes_of_field(field, key_);
    return true;
  }
  if (field.name == null_value_header) {
    is_marked_null_ = bytes_of_field(field, text_) == "true";
    return true;
  }
  if (field.name != timestamp_header || has_own_time_) return false;
  const std::optional<std::int64_t> time = milliseconds_in(field);
  if (time) record_.timestamp_ms = *time;
  return has_own_time_ = time.has_value();
}

// Repeated headers are also in the table, where an application may have changed them.
void ViewToRecord::add_other_headers(const RawField& list, std::string_view fields) {
  std::set<std::string_view> in_table;
  amqp::TableWalk walk(fields);
  for (RawField field; walk.next(field);)
    if (!is_reserved_name(field.name)) in_table.insert(field.name);
  const amqp::FieldValue value = value_of_field(list);
  const auto* array = value.get_if<amqp::FieldArray>();
  std::string name_text;
  for (std::size_t i = 0; array != nullptr && i + 1 < array->values.size(); i += 2) {
    const std::string_view name = bytes_of_value(array->values[i], name_text).value_or("");
    if (!in_table.contains(name)) add_header(name, bytes_of_value(array->values[i + 1], text_));
  }
}

// These come last, because a consumer that asks for one header gets the last of its name.
void ViewToRecord::add_properties(const RecordView& view, const amqp10::BasicView& basic) {
  for (const TextProperty& property : text_properties)
    add_if_present(property.header, basic.*property.field);
  add_number(priority_header, basic.priority);
  add_number(seconds_header, basic.timestamp);
  if (!view.exchange.empty()) add_header(exchange_header, view.exchange);
  if (!view.exchange.empty() || view.routing_key != stream_)
    add_header(routing_key_header, view.routing_key);
}

// AMQP 0-9-1 has no place for these properties of AMQP 1.0.
void ViewToRecord::add_native_properties(std::string_view native) {
  const amqp10::Value section = amqp10::split_native(native).properties;
  if (section.is_null()) return;
  const auto properties = amqp10::decode<amqp10::Properties>(section);
  if (!properties) return;
  add_if_present("amqp.to", properties->to);
  add_if_present("amqp.subject", properties->subject);
  add_number("amqp.absolute-expiry-time", properties->absolute_expiry_time);
  add_number("amqp.group-sequence", properties->group_sequence);
  add_if_present("amqp.reply-to-group-id", properties->reply_to_group_id);
}

void ViewToRecord::add_header(std::string_view name, const NullableBytes& value) {
  append_header(headers_, {name, value});
  ++record_.header_count;
}

void ViewToRecord::add_if_present(std::string_view name,
                                  const std::optional<std::string_view>& text) {
  if (text) add_header(name, text);
}

template <typename Number>
void ViewToRecord::add_number(std::string_view name, const std::optional<Number>& number) {
  if (number) add_header(name, fmt::format_int(*number).c_str());
}

}  // namespace warren::records::kafka
