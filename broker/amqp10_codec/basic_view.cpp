#include "broker/amqp10_codec/basic_view.h"

#include <fmt/format.h>

#include "broker/amqp10_codec/deaths.h"
#include "broker/amqp10_codec/field_conversion.h"
#include "broker/amqp10_codec/percent_encoding.h"
#include "broker/amqp_codec/wire.h"

namespace warren::amqp10 {

namespace {

bool needs_id_header(Value id) {
  return id.type() == Type::binary ||
         (id.as_text() && id.content().size() > amqp::short_string_limit);
}

void append_annotation_header(std::string& fields, std::string_view key, Value value) {
  if (key == "x-cc")
    append_field(fields, "CC", value);
  else if (key == "x-opt-deaths")
    append_deaths(fields, value);
  else if (key.starts_with("x-") && !key.starts_with("x-basic-") && key != "x-exchange" &&
           key != "x-routing-key")
    append_field(fields, key, value);
}

void append_headers(std::string& fields, const Sections& sections) {
  Items annotations = sections.message_annotations.items();
  for (Value key, value; annotations.next(key, value);)
    append_annotation_header(fields, key.as_text().value_or(""), value);
  const Properties& properties = sections.properties;
  if (needs_id_header(properties.message_id))
    append_field(fields, "x-message-id", properties.message_id);
  if (needs_id_header(properties.correlation_id))
    append_field(fields, "x-correlation-id", properties.correlation_id);
  Items entries = sections.application_properties.items();
  for (Value key, value; entries.next(key, value);) {
    // As headers these two would be routing keys, which application properties are not.
    const std::optional<std::string_view> name = key.as_text();
    if (name && *name != "CC" && *name != "BCC") append_field(fields, *name, value);
  }
}

// Each call writes or skips the next property in wire order.
class BasicViewWriter {
 public:
  explicit BasicViewWriter(std::string& out) : out_(out), wire_(out), start_(out.size()) {
    wire_.u16(0);
  }

  void text(std::optional<std::string_view> value) {
    if (next(value && value->size() <= amqp::short_string_limit)) wire_.short_string(*value);
  }
  void byte(std::optional<std::uint8_t> number) {
    if (next(number.has_value())) wire_.u8(*number);
  }
  void digits(std::optional<std::uint64_t> number) {
    if (next(number.has_value())) wire_.short_string(fmt::format_int(*number).c_str());
  }
  void timestamp(std::optional<std::int64_t> unix_ms) {
    if (next(unix_ms.has_value())) wire_.u64(to_unix_seconds(*unix_ms));
  }
  void id(Value value) {
    if (value.as_text()) return text(value.content());
    if (value.type() != Type::uuid) return digits(value.as_unsigned());
    next(true);
    wire_.u8(uuid_urn_bytes);
    append_uuid_urn(out_, value.content());
  }
  void reply_to(std::optional<std::string_view> address) {
    constexpr std::string_view prefix = "/queues/";
    if (!address || !address->starts_with(prefix)) return text(address);
    const std::string_view queue = address->substr(prefix.size());
    if (!queue.contains('%')) return text(queue);
    const std::optional<std::string> decoded = percent_decode(queue);
    text(decoded ? std::string_view(*decoded) : *address);
  }
  void headers(const Sections& sections) {
    const std::size_t at = out_.size();
    wire_.u32(0);
    append_headers(out_, sections);
    const std::size_t size = out_.size() - at - 4;
    amqp::store_big_endian<4>(&out_[at], size);
    if (!next(size > 0)) out_.erase(at);
  }
  void finish() { amqp::store_big_endian<2>(&out_[start_], flags_); }

 private:
  bool next(bool present) {
    if (present) flags_ |= next_flag_;
    next_flag_ >>= 1;
    return present;
  }

  std::string& out_;
  amqp::WireWriter<std::string> wire_;
  std::size_t start_;
  std::uint16_t flags_ = 0;
  std::uint16_t next_flag_ = 0x8000;
};

}  // namespace

void append_basic_view(std::string& out, const Sections& sections) {
  const Properties& properties = sections.properties;
  BasicViewWriter view(out);
  view.text(properties.content_type);
  view.text(properties.content_encoding);
  view.headers(sections);
  view.byte(static_cast<std::uint8_t>(sections.header.durable ? 2 : 1));
  view.byte(sections.header.priority);
  view.id(properties.correlation_id);
  view.reply_to(properties.reply_to);
  view.digits(sections.header.ttl);
  view.id(properties.message_id);
  view.timestamp(properties.creation_time);
  if (sections.body_kind == Descriptor::data)
    view.text(sections.message_annotations.find("x-basic-type").as_text());
  else
    view.text(encoded_body_type);
  // Some clients send an empty user-id when none is set.
  view.text(properties.user_id.value_or("").empty() ? std::nullopt : properties.user_id);
  view.text(properties.group_id);
  view.finish();
}

BasicView read_basic_view(std::string_view raw) {
  amqp::WireReader reader(raw);
  std::uint32_t flags = reader.u16();
  for (std::uint32_t word = flags; (word & 1) != 0;)
    word = reader.u16();
  const auto present = [&flags] { return ((flags <<= 1) & 0x10000) != 0; };
  BasicView view;
  if (present()) view.content_type = reader.short_string();
  if (present()) view.content_encoding = reader.short_string();
  if (present()) view.headers = reader.long_string();
  if (present()) view.persistent = reader.u8() == 2;
  if (present()) view.priority = reader.u8();
  if (present()) view.correlation_id = reader.short_string();
  if (present()) view.reply_to = reader.short_string();
  if (present()) view.expiration = reader.short_string();
  if (present()) view.message_id = reader.short_string();
  if (present()) view.timestamp = reader.u64();
  if (present()) view.type = reader.short_string();
  if (present()) view.user_id = reader.short_string();
  if (present()) view.app_id = reader.short_string();
  if (!reader.ok()) view = {};
  return view;
}

}  // namespace warren::amqp10
