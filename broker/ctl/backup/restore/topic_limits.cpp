#include "broker/ctl/backup/restore/topic_limits.h"

#include <algorithm>
#include <charconv>
#include <string_view>

#include "broker/json/fields.h"

namespace warren::ctl::backup {

namespace {

// The node has checked the settings, which may have spaces around them.
std::optional<std::int64_t> topic_number(const boost::json::value& settings,
                                         std::string_view name) {
  const std::string text = json_util::text_at(settings, name);
  const std::size_t first = std::min(text.find_first_not_of(" \t"), text.size());
  std::int64_t number = 0;
  const auto read = std::from_chars(text.data() + first, text.data() + text.size(), number);
  return read.ec == std::errc() ? std::optional(number) : std::nullopt;
}

TopicLimit limit_of_topic(const boost::json::value& topic) {
  const boost::json::value& settings = json_util::member(topic, "settings");
  const boost::json::value& policy = json_util::member(settings, "cleanup.policy");
  if (policy.is_string() && !std::string_view(policy.get_string()).contains("delete"))
    return {-1, -1};
  TopicLimit limit{topic_number(settings, "retention.ms"),
                   topic_number(settings, "retention.bytes")};
  const boost::json::value& default_ms = json_util::member(topic, "default_retention_ms");
  if (!limit.age_ms && !default_ms.is_null()) limit.age_ms = json_util::integer_of(default_ms);
  return limit;
}

}  // namespace

TopicLimits::TopicLimits(const boost::json::value& definitions) {
  for (const boost::json::value& topic : json_util::items_at(definitions, "warren_topics")) {
    const TopicLimit limit = limit_of_topic(topic);
    if (limit == TopicLimit()) continue;
    const std::string vhost = json_util::text_at(topic, "vhost");
    const boost::json::array& partitions = json_util::items_at(topic, "partitions");
    if (partitions.empty()) by_stream_[{vhost, json_util::text_at(topic, "name")}] = limit;
    for (const boost::json::value& stream : partitions)
      if (stream.is_string()) by_stream_[{vhost, std::string(stream.get_string())}] = limit;
  }
}

TopicLimit TopicLimits::of(const std::string& vhost, const std::string& stream) const {
  const auto found = by_stream_.find({vhost, stream});
  return found == by_stream_.end() ? TopicLimit() : found->second;
}

}  // namespace warren::ctl::backup
