#include "broker/records/record_decoder.h"

#include "broker/amqp10_codec/field_conversion.h"
#include "broker/amqp10_codec/writer.h"
#include "broker/base/check.h"
#include "broker/base/utf8.h"
#include "broker/records/filter_values.h"

namespace warren::records {

namespace {

using amqp10::Descriptor;
using amqp10::Value;

// The stream protocol allows no longer one. It must fit among a message's annotations.
constexpr std::size_t max_filter_value_bytes = 65'535;

std::optional<std::string_view> text_or_binary(Value value) {
  return value.as_text() ? value.as_text() : value.as_binary();
}

std::string_view name_in(Value annotations, std::string_view key, std::string_view otherwise) {
  const std::optional<std::string_view> name = text_or_binary(annotations.find(key));
  return name && name->size() <= UINT8_MAX && is_utf8(*name) ? *name : otherwise;
}

// Removes the sections at the start of a valid message whose kind is below `end`, and returns them.
std::string_view take_sections_before(std::string_view& message, Descriptor end) {
  const std::string_view whole = message;
  while (!message.empty() && amqp10::descriptor_at(message) < end) {
    const amqp10::Extent extent = amqp10::extent_of(message);
    message.remove_prefix(extent.prefix_bytes + extent.content_bytes);
  }
  return whole.substr(0, whole.size() - message.size());
}

void write_with_filter_value(std::string& out, Value annotations, std::string_view filter_value) {
  amqp10::Writer writer(out);
  const auto map = writer.descriptor(Descriptor::message_annotations).begin_map();
  amqp10::Items items = annotations.items();
  for (Value key, value; items.next(key, value);)
    if (key.as_text() != filter_value_key) writer.value(key).value(value);
  writer.symbol(filter_value_key).value(amqp10::string_or_binary(filter_value));
  writer.end(map);
}

}  // namespace

RecordView RecordDecoder::decode(std::string_view record,
                                 std::optional<std::string_view> filter_value) {
  if (filter_value && (filter_value->empty() || filter_value->size() > max_filter_value_bytes))
    filter_value.reset();
  amqp10::Expected<std::string_view> body = decoder_.decode(record);
  bool is_message = body && !needs_rewrite(filter_value);
  if (!is_message && rewrite(record, filter_value)) {
    body = decoder_.decode(payload_);
    is_message = body.has_value();
  }
  if (!is_message) {
    wrap(record, filter_value);
    body = decoder_.decode(payload_);
    CHECK(body.has_value(), "{}", body.error().description);
  }
  const Value annotations = decoder_.sections().message_annotations;
  return {name_in(annotations, "x-exchange", ""),
          name_in(annotations, "x-routing-key", source_.stream), decoder_.raw_properties(),
          decoder_.native(), *body};
}

bool RecordDecoder::needs_rewrite(std::optional<std::string_view> filter_value) const {
  const amqp10::Sections& sections = decoder_.sections();
  return !is_verified(sections.properties) ||
         (filter_value &&
          filter_value != text_or_binary(sections.message_annotations.find(filter_value_key)));
}

bool RecordDecoder::is_verified(const amqp10::Properties& properties) const {
  const std::string_view user = properties.user_id.value_or("");
  return user.empty() || source_.may_impersonate || user == source_.user;
}

// Some clients write no body section for a message without a body.
bool RecordDecoder::rewrite(std::string_view record, std::optional<std::string_view> filter_value) {
  auto sections = amqp10::decode_sections(record);
  if (!sections || record.empty()) return false;
  payload_ = take_sections_before(record, Descriptor::message_annotations);
  const std::string_view annotations = take_sections_before(record, Descriptor::properties);
  if (filter_value)
    write_with_filter_value(payload_, sections->message_annotations, *filter_value);
  else
    payload_ += annotations;
  if (!is_verified(sections->properties)) {
    take_sections_before(record, Descriptor::application_properties);
    sections->properties.user_id.reset();
    amqp10::Writer writer(payload_);
    amqp10::encode(writer, sections->properties);
  }
  payload_ += record;
  if (sections->body_kind == Descriptor::unknown &&
      sections->message_annotations.find("x-opt-jms-msg-type").is_null())
    amqp10::Writer(payload_).descriptor(Descriptor::data).binary("");
  return true;
}

void RecordDecoder::wrap(std::string_view record, std::optional<std::string_view> filter_value) {
  payload_.clear();
  if (filter_value) write_with_filter_value(payload_, Value(), *filter_value);
  amqp10::Writer(payload_).descriptor(Descriptor::data).binary(record);
}

}  // namespace warren::records
