#include "broker/queue_group/annotated_content.h"

#include <memory>
#include <utility>

#include "broker/amqp10_codec/annotations.h"
#include "broker/amqp10_codec/writer.h"
#include "broker/queue/state/message_annotations.h"

namespace warren::queue_group {

namespace {

// Skips malformed values, which a restored backup may contain.
std::string amqp10_map_of(const queue::Annotations& annotations) {
  std::string encoded;
  amqp10::Writer writer(encoded);
  const auto map = writer.begin_map();
  for (auto [name, bytes] : annotations)
    if (const auto value = amqp10::read_value(bytes)) writer.symbol(name).value(*value);
  writer.end(map);
  return encoded;
}

}  // namespace

Result<std::string> read_annotations(std::string_view map) {
  if (map.empty()) return std::string();
  const auto parsed = amqp10::read_value(map);
  if (!parsed) return fail(ReplyCode::precondition_failed, parsed.error().description);
  const auto allowed = amqp10::encode_annotations(*parsed);
  if (!allowed) return fail(ReplyCode::precondition_failed, allowed.error().description);
  std::string encoded;
  amqp10::Items items = amqp10::Value::of(*allowed).items();
  for (amqp10::Value name, value; items.next(name, value);) {
    const std::string bytes = amqp10::encode_value(value);
    encoded += queue::encode_annotations({{name.content(), std::string_view(bytes)}});
  }
  return encoded;
}

// An empty content was trimmed from its entry, and must remain recognisable as such.
void annotate(queue::Content& content, std::string_view annotations) {
  if (annotations.empty() || content.size() == 0) return;
  const auto decoded = queue::decode_annotations(annotations);
  if (!decoded) return;
  const std::string map = amqp10_map_of(*decoded);
  struct Annotated {
    std::shared_ptr<const void> original;
    std::string properties, native;
  };
  auto annotated = std::make_shared<const Annotated>(
      Annotated{content.owner, amqp10::annotate_properties(content.properties, map),
                amqp10::annotate_native(content.native, map)});
  content.properties = annotated->properties;
  content.native = annotated->native;
  content.owner = std::move(annotated);
}

}  // namespace warren::queue_group
