#include "broker/catalog/topics/topic_directory.h"

#include <absl/strings/escaping.h>
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <boost/endian/conversion.hpp>
#include <charconv>
#include <tuple>

#include "broker/base/check.h"
#include "broker/catalog/level_features.h"
#include "broker/catalog/restored_cluster.h"

namespace warren::catalog {

namespace {

constexpr std::size_t topic_id_bytes = 16;

// A super stream hides a later stream of the same name.
std::optional<Topic> plain_topic(const Snapshot& catalog, const QueueInfo* stream) {
  if (stream == nullptr || !is_topic_name(stream->name)) return std::nullopt;
  const TopicTable& table = catalog.topics();
  const StreamPlace* place = table.streams.find(stream->id);
  if (place == nullptr || place->super_stream ||
      table.by_name.find({stream->vhost, stream->name, true}) != nullptr)
    return std::nullopt;
  return Topic(catalog, *stream);
}

}  // namespace

Topic::Topic(const Snapshot& catalog, const TopicRecord& record)
    : catalog_(&catalog), record_(&record), id_(record.id) {}

Topic::Topic(const Snapshot& catalog, const QueueInfo& stream)
    : catalog_(&catalog),
      record_(catalog.topics().by_name.find({stream.vhost, stream.name, false})),
      plain_(&stream),
      id_(record_ != nullptr ? record_->id
                             : TopicId{original_cluster_id(catalog), stream.id.value}) {}

const QueueInfo* Topic::partition(std::int64_t number) const {
  if (number < 0 || number >= partition_count()) return nullptr;
  if (plain_ != nullptr) return plain_;
  const StreamPlace* place = record_->partitions.find(static_cast<std::uint32_t>(number));
  return place == nullptr ? nullptr : catalog_->queue(place->stream);
}

std::vector<const QueueInfo*> Topic::streams() const {
  std::vector<const QueueInfo*> found;
  for (std::uint32_t number = 0; number < partition_count(); ++number)
    if (const QueueInfo* stream = partition(number)) found.push_back(stream);
  return found;
}

const QueueInfo& Topic::first_stream() const {
  const QueueInfo* stream = nullptr;
  for (std::uint32_t number = 0; stream == nullptr && number < partition_count(); ++number)
    stream = partition(number);
  CHECK(stream != nullptr, "topic {} has no stream", name());
  return *stream;
}

const TopicSettings& Topic::settings() const {
  static constexpr TopicSettings defaults;
  return record_ != nullptr && record_->config ? record_->config->parsed : defaults;
}

const TopicDefinition& Topic::definition() const {
  static const TopicDefinition none;
  return record_ != nullptr && record_->config ? record_->config->definition : none;
}

bool is_topic_name(std::string_view name) {
  constexpr std::size_t longest = 249;
  const auto is_allowed = [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '.' ||
           c == '_' || c == '-';
  };
  return !name.empty() && name.size() <= longest && name != "." && name != ".." &&
         std::ranges::all_of(name, is_allowed);
}

std::optional<Topic> find_topic(const Snapshot& catalog, std::string_view vhost,
                                std::string_view name) {
  if (!catalog.allows(topics_level)) return std::nullopt;
  if (const TopicRecord* record = catalog.topics().by_name.find({vhost, name, true}))
    return Topic(catalog, *record);
  return plain_topic(catalog, catalog.queue(vhost, name));
}

std::optional<Topic> find_topic(const Snapshot& catalog, std::string_view vhost, TopicId id) {
  std::optional<Topic> topic;
  if (const TopicRecord* record = catalog.topics().by_id.find({vhost, id}))
    topic = find_topic(catalog, vhost, record->name);
  else if (const QueueInfo* stream = catalog.queue(QueueId(id.low)))
    topic = find_topic(catalog, vhost, stream->name);
  return topic && topic->id() == id ? topic : std::nullopt;
}

std::optional<Topic> topic_of(const Snapshot& catalog, const QueueInfo& stream) {
  const StreamPlace* place = catalog.topics().streams.find(stream.id);
  if (place == nullptr || !catalog.allows(topics_level)) return std::nullopt;
  return place->super_stream ? find_topic(catalog, stream.vhost, place->super_stream)
                             : plain_topic(catalog, &stream);
}

std::vector<Topic> list_topics(const Snapshot& catalog, std::optional<std::string_view> vhost) {
  std::vector<Topic> topics;
  if (!catalog.allows(topics_level)) return topics;
  catalog.topics().by_name.for_each([&](const TopicRecord& record) {
    if (record.is_super_stream && (!vhost || record.vhost == *vhost))
      topics.emplace_back(catalog, record);
  });
  catalog.topics().streams.for_each([&](const StreamPlace& place) {
    if (place.super_stream) return;
    const auto topic = plain_topic(catalog, catalog.queue(place.stream));
    if (topic && (!vhost || topic->vhost() == *vhost)) topics.push_back(*topic);
  });
  std::ranges::sort(topics, {}, [](const Topic& one) { return std::tie(one.vhost(), one.name()); });
  return topics;
}

std::string partition_name(std::string_view topic, std::uint32_t number) {
  return fmt::format("{}-{}", topic, number);
}

std::uint64_t original_cluster_id(const Snapshot& catalog) {
  const std::vector<std::uint64_t>& former = catalog.layout().former_ids;
  if (former.empty()) return catalog.cluster_id();
  std::uint64_t id = former.front();
  if (const auto* origin =
          catalog.parameters().find({"", internal_component, archived_origin_parameter}))
    std::from_chars(origin->value.data(), origin->value.data() + origin->value.size(), id);
  return id;
}

std::string topic_id_text(TopicId id) {
  std::array<unsigned char, topic_id_bytes> bytes{};
  boost::endian::store_big_u64(bytes.data(), id.high);
  boost::endian::store_big_u64(bytes.data() + sizeof id.high, id.low);
  return absl::WebSafeBase64Escape(std::string(bytes.begin(), bytes.end()));
}

std::optional<TopicId> parse_topic_id(std::string_view text) {
  std::string decoded;
  if (!absl::WebSafeBase64Unescape({text.data(), text.size()}, &decoded) ||
      decoded.size() != topic_id_bytes)
    return std::nullopt;
  const auto* bytes = reinterpret_cast<const unsigned char*>(decoded.data());
  const TopicId id{boost::endian::load_big_u64(bytes),
                   boost::endian::load_big_u64(bytes + sizeof(std::uint64_t))};
  return topic_id_text(id) == text ? std::optional(id) : std::nullopt;
}

}  // namespace warren::catalog
