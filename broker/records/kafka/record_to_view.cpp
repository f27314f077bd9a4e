#include "broker/records/kafka/record_to_view.h"

#include <algorithm>
#include <charconv>
#include <optional>
#include <tuple>

#include "broker/amqp_codec/wire.h"
#include "broker/base/utf8.h"
#include "broker/records/kafka/header_names.h"
#include "broker/records/kafka/record_reader.h"

namespace warren::records::kafka {

namespace {

using FieldWriter = amqp::WireWriter<std::string>;

// Of a header frame's 127 KiB, this leaves room for the other properties and the broker's headers.
constexpr std::size_t max_field_bytes = 120u << 10;
constexpr std::uint32_t max_converted_headers = 4096;

// Accepts only the digits that the number would be written with.
template <typename Number>
std::optional<Number> plain_number(std::string_view text) {
  Number number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  const bool is_plain = error == std::errc() && end == text.data() + text.size() &&
                        (text.front() != '0' || text.size() == 1);
  return is_plain ? std::optional(number) : std::nullopt;
}

// Clients fail on strings that are not UTF-8.
void append_bytes_value(std::string& out, const NullableBytes& bytes) {
  out.push_back(!bytes ? 'V' : is_utf8(*bytes) ? 'S' : 'x');
  if (bytes) FieldWriter(out).long_string(*bytes);
}

void append_bytes_field(std::string& out, std::string_view name, const NullableBytes& bytes) {
  FieldWriter(out).short_string(name);
  append_bytes_value(out, bytes);
}

FieldWriter begin_field(std::string& out, std::string_view name, char type) {
  FieldWriter(out).short_string(name);
  out.push_back(type);
  return FieldWriter(out);
}

}  // namespace

RecordView RecordToView::convert(const Record& record) {
  view_ = {.routing_key = stream_,
           .body = record.value.value_or(""),
           .offset_delta = record.offset_delta};
  basic_ = {};
  if (record.timestamp_ms >= 0)
    basic_.timestamp = static_cast<std::uint64_t>(record.timestamp_ms / 1000);
  fields_.clear();
  const bool omits_key = record.key && record.key->size() > max_field_bytes;
  add_own_fields(record, record.key && !omits_key);
  const bool omits_headers = record.header_count > 0 && !add_headers(record);
  if (omits_key || omits_headers)
    append_bytes_field(fields_, omitted_header,
                       !omits_headers ? "key"
                       : omits_key    ? "key headers"
                                      : "headers");
  write_properties();
  view_.properties = properties_;
  return view_;
}

void RecordToView::add_own_fields(const Record& record, bool has_key) {
  if (has_key) append_bytes_field(fields_, key_header, record.key);
  if (!record.value) begin_field(fields_, null_value_header, 't').u8(1);
  begin_field(fields_, timestamp_header, 'l').u64(static_cast<std::uint64_t>(record.timestamp_ms));
}

// Returns false, and adds no field, if they do not fit.
bool RecordToView::add_headers(const Record& record) {
  if (record.header_count > max_converted_headers || record.headers.size() > max_field_bytes)
    return false;
  sorted_.clear();
  for (std::string_view rest = record.headers; const auto header = take_header(rest);)
    sorted_.push_back({*header, sorted_.size()});
  std::ranges::sort(
      sorted_, {}, [](const NumberedHeader& one) { return std::tie(one.header.name, one.number); });
  names_.assign(sorted_.size(), {});
  for (SameName rest(sorted_); !rest.empty();) {
    std::size_t count = 1;
    while (count < rest.size() && rest[count].header.name == rest.front().header.name)
      ++count;
    names_[rest.front().number] = rest.first(count);
    rest = rest.subspan(count);
  }
  const std::size_t own_bytes = fields_.size();
  others_.clear();
  for (const SameName headers : names_)
    if (!headers.empty()) add_headers_of_one_name(headers);
  if (!others_.empty()) begin_field(fields_, other_headers_header, 'A').long_string(others_);
  if (fields_.size() <= max_field_bytes) return true;
  fields_.resize(own_bytes);
  return false;
}

// Repeated headers are also among the others, because AMQP 1.0 has no arrays in its properties.
void RecordToView::add_headers_of_one_name(SameName headers) {
  const Header& first = headers.front().header;
  const bool is_field = first.name.size() <= amqp::short_string_limit && is_utf8(first.name) &&
                        !is_reserved_name(first.name);
  if (is_field && headers.size() == 1) {
    if (!take_property(first)) append_bytes_field(fields_, first.name, first.value);
    return;
  }
  for (const NumberedHeader& one : headers) {
    append_bytes_value(others_, one.header.name);
    append_bytes_value(others_, one.header.value);
  }
  if (!is_field) return;
  begin_field(fields_, first.name, 'A').u32(0);
  const std::size_t start = fields_.size();
  for (const NumberedHeader& one : headers)
    append_bytes_value(fields_, one.header.value);
  amqp::store_big_endian<4>(&fields_[start - 4], fields_.size() - start);
}

// Returns false if the header is no valid property, and so stays a header. Not even an impersonator
// can name another user, because mirrors and bridges copy headers without looking at them.
bool RecordToView::take_property(const Header& header) {
  const std::string_view name = header.name, text = header.value.value_or("");
  if (!name.starts_with(property_prefix) || !header.value ||
      text.size() > amqp::short_string_limit || !is_utf8(text))
    return false;
  if (name == exchange_header || name == routing_key_header) {
    (name == exchange_header ? view_.exchange : view_.routing_key) = text;
    return true;
  }
  if (name == priority_header) {
    basic_.priority = plain_number<std::uint8_t>(text);
    return basic_.priority.has_value();
  }
  if (name == seconds_header) {
    const auto seconds = plain_number<std::uint64_t>(text);
    if (!seconds || seconds == basic_.timestamp) return false;
    basic_.timestamp = seconds;
    return true;
  }
  if (name == user_id_header && (text != user_ || user_.empty())) return false;
  if (name == expiration_header && !plain_number<std::uint32_t>(text)) return false;
  const auto property = std::ranges::find(text_properties, name, &TextProperty::header);
  if (property == text_properties.end()) return false;
  basic_.*property->field = text;
  return true;
}

void RecordToView::write_properties() {
  properties_.assign(2, '\0');
  FieldWriter out(properties_);
  std::uint32_t flags = 0, bit = 0x10000;
  const auto next = [&](bool is_present) {
    bit >>= 1;
    if (is_present) flags |= bit;
    return is_present;
  };
  const auto text = [&](const std::optional<std::string_view>& value) {
    if (next(value.has_value())) out.short_string(*value);
  };
  text(basic_.content_type);
  text(basic_.content_encoding);
  if (next(true)) out.long_string(fields_);
  if (next(true)) out.u8(2);  // persistent
  if (next(basic_.priority.has_value())) out.u8(*basic_.priority);
  text(basic_.correlation_id);
  text(basic_.reply_to);
  text(basic_.expiration);
  text(basic_.message_id);
  if (next(basic_.timestamp.has_value())) out.u64(*basic_.timestamp);
  text(basic_.type);
  text(basic_.user_id);
  text(basic_.app_id);
  amqp::store_big_endian<2>(properties_.data(), flags);
}

}  // namespace warren::records::kafka
