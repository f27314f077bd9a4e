#include "broker/catalog/topics/topic_directory.h"

#include <fmt/format.h>

#include <algorithm>
#include <tuple>

#include "broker/base/check.h"
#include "broker/catalog/level_4_features.h"

namespace warren::catalog {

namespace {

constexpr std::string_view id_digits =
    "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";
constexpr std::size_t id_text_length = 22;  // 21 digits of six bits, and one of two

void shift_in(TopicId& id, unsigned bits, std::uint64_t value) {
  id.high = (id.high << bits) | (id.low >> (64 - bits));
  id.low = (id.low << bits) | value;
}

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
  return former.empty() ? catalog.cluster_id() : former.front();
}

std::string topic_id_text(TopicId id) {
  std::string text;
  while (text.size() < id_text_length) {
    text += id_digits[id.high >> 58];
    shift_in(id, 6, 0);
  }
  return text;
}

std::optional<TopicId> parse_topic_id(std::string_view text) {
  if (text.size() != id_text_length) return std::nullopt;
  TopicId id;
  for (std::size_t i = 0; i < id_text_length; ++i) {
    const std::size_t digit = id_digits.find(text[i]);
    if (digit == std::string_view::npos) return std::nullopt;
    const unsigned bits = i + 1 < id_text_length ? 6 : 2;
    shift_in(id, bits, digit >> (6 - bits));
  }
  return topic_id_text(id) == text ? std::optional(id) : std::nullopt;
}

}  // namespace warren::catalog
