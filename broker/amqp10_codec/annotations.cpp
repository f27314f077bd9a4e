#include "broker/amqp10_codec/annotations.h"

#include <fmt/format.h>

#include <iterator>
#include <set>
#include <vector>

#include "broker/amqp10_codec/field_conversion.h"
#include "broker/amqp10_codec/sections.h"
#include "broker/amqp_codec/properties.h"
#include "broker/base/utf8.h"

namespace warren::amqp10 {

namespace {

constexpr std::string_view managed_keys[] = {"x-cc",
                                             "x-death",
                                             "x-opt-deaths",
                                             "x-first-death-queue",
                                             "x-first-death-reason",
                                             "x-first-death-exchange",
                                             "x-last-death-queue",
                                             "x-last-death-reason",
                                             "x-last-death-exchange",
                                             "x-stream-offset",
                                             "x-acquired-count",
                                             "x-delivery-count",
                                             "x-delay",
                                             "x-delay-level",
                                             "x-publisher-id",
                                             "x-publisher-sequence",
                                             "x-published-by",
                                             "x-published-sequence",
                                             "x-prepare-id",
                                             "x-prepared-id",

                                             "x-shovelled",
                                             "x-shovelled-timestamp"};
static_assert(std::size(managed_keys) <= 32);

// Writes the union of two maps, in which `newer` wins.
void write_merged(Writer& writer, Value older, Value newer) {
  std::set<std::string_view> replaced;
  const auto map = writer.begin_map();
  Items entries = newer.items();
  for (Value key, value; entries.next(key, value);)
    if (replaced.insert(key.content()).second) writer.value(key).value(value);
  entries = older.items();
  for (Value key, value; entries.next(key, value);)
    if (!key.as_text() || !replaced.contains(key.content())) writer.value(key).value(value);
  writer.end(map);
}

}  // namespace

std::uint32_t managed_annotation_bit(std::string_view key) {
  for (std::size_t i = 0; i < std::size(managed_keys); ++i)
    if (managed_keys[i] == key) return 1u << i;
  return 0;
}

Expected<std::string> encode_annotations(Value map) {
  std::string encoded;
  if (map.is_null()) return encoded;
  if (map.type() != Type::map)
    return failure(condition::invalid_field, "message annotations must be a map");
  Writer writer(encoded);
  std::set<std::string_view> keys;
  const auto kept = writer.begin_map();
  Items entries = map.items();
  for (Value key, value; encoded.size() <= annotation_bytes_limit && entries.next(key, value);) {
    const std::string_view name = key.as_text().value_or("");
    if (!name.starts_with("x-") || !is_utf8(name))
      return failure(condition::invalid_field, "the key of an annotation must begin with 'x-'");
    if (managed_annotation_bit(name) == 0 && keys.insert(name).second)
      writer.symbol(name).value(value);
  }
  writer.end(kept);
  if (encoded.size() > annotation_bytes_limit)
    return failure(
        condition::resource_limit_exceeded,
        fmt::format("the annotations of an outcome exceed {} bytes", annotation_bytes_limit));
  if (keys.empty()) encoded.clear();
  return encoded;
}

std::string annotate_properties(std::string_view raw_properties, std::string_view annotations) {
  const amqp::FieldTable headers = to_field_table(Value::of(annotations));
  std::vector<amqp::HeaderEdit> edits;
  for (const amqp::Field& header : headers.fields())
    edits.push_back({header.name, header.value});
  Result<std::string> edited = amqp::edit_headers(raw_properties, edits);
  if (!edited || !amqp::fits_header_frame(*edited)) return std::string(raw_properties);
  return *std::move(edited);
}

std::string annotate_native(std::string_view native, std::string_view annotations) {
  if (!is_amqp10_native(native) || annotations.empty()) return std::string(native);
  const NativeSlice slice = split_native(native);
  std::string annotated(1, native_format_tag);
  Writer writer(annotated);
  writer.descriptor(Descriptor::message_annotations);
  write_merged(writer, slice.message_annotations, Value::of(annotations));
  annotated.append(slice.bare).append(slice.framing);
  if (annotated.size() > metadata_bytes_limit) annotated = native;
  return annotated;
}

}  // namespace warren::amqp10
