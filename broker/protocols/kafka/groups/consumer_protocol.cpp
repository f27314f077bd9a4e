// Both begin with a version (i16), and an array whose elements begin with a topic's name. In an
// assignment, an array of partitions (i32) follows each name. No version is flexible.
#include "broker/protocols/kafka/groups/consumer_protocol.h"

#include "broker/base/codec.h"
#include "broker/protocols/kafka/codec/reader.h"

namespace warren::kafka {

namespace {

template <typename Element>
std::optional<std::vector<Element>> leading_array(std::string_view bytes) {
  Reader in(Bytes(nullptr, bytes), 0, false);
  std::int16_t version = 0;
  std::vector<Element> elements;
  in(version, elements);
  if (!in.ok() || version < 0) return std::nullopt;
  return elements;
}

}  // namespace

std::optional<std::vector<std::string_view>> subscribed_topics(std::string_view metadata) {
  return leading_array<std::string_view>(metadata);
}

std::optional<std::vector<AssignedTopic>> assigned_topics(std::string_view assignment) {
  if (assignment.empty()) return std::vector<AssignedTopic>();
  return leading_array<AssignedTopic>(assignment);
}

// Version 0, with empty user data.
std::string encode_assignment(const std::vector<AssignedTopic>& topics) {
  ByteWriter out(std::string(2, '\0'));
  out.u32_be(static_cast<std::uint32_t>(topics.size()));
  for (const auto& [topic, partitions] : topics) {
    out.u8(static_cast<std::uint8_t>(topic.size() >> 8));
    out.u8(static_cast<std::uint8_t>(topic.size()));
    out.raw(topic);
    out.u32_be(static_cast<std::uint32_t>(partitions.size()));
    for (const std::int32_t partition : partitions)
      out.u32_be(static_cast<std::uint32_t>(partition));
  }
  out.u32_be(0);
  return out.take();
}

}  // namespace warren::kafka
