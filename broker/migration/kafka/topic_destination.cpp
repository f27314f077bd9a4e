#include "broker/migration/kafka/topic_destination.h"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <utility>

#include "broker/migration/kafka/batch_sink.h"

namespace warren::migration {

namespace {

constexpr std::size_t group_offsets_per_request = 500;  // each may have 4 KiB of metadata

std::vector<std::string> sentences_at(const json::value& answer, const char* name) {
  std::vector<std::string> sentences;
  for (const json::value& one : json_util::items_at(answer, name))
    if (one.is_string()) sentences.emplace_back(one.get_string());
  return sentences;
}

}  // namespace

TopicDestination::TopicDestination(const KafkaPlan& plan)
    : api_(plan.destination), root_("warren/kafka/migration/" + escaped(plan.vhost)) {}

std::string TopicDestination::path_of(const TopicCopy& topic) const {
  return root_ + "/topics/" + escaped(topic.name);
}

Outcome<json::value> TopicDestination::post(const std::string& path, const json::value& body,
                                            std::string& refusal) const {
  Outcome<Api::Response> response = api_.request("POST", path, body);
  if (!response) return std::unexpected(response.error());
  if (response->status < 300) return std::move(response->body);
  const std::string reason = text_at(response->body, "reason");
  if (response->status == 409) return fault("at the destination, {}", reason);
  if (response->status != 400 || reason.empty())
    return std::unexpected(api_.error_of(path, *response));
  refusal = "at the destination, " + reason;
  return json::value();
}

Outcome<json::value> TopicDestination::status() const {
  Outcome<Api::Response> response = api_.request("GET", root_);
  if (!response) return std::unexpected(response.error());
  if (response->status == 404)
    return fault("the destination lacks the vhost, or is too old for a migration from Kafka");
  if (response->status != 200) return std::unexpected(api_.error_of(root_, *response));
  return std::move(response->body);
}

auto TopicDestination::define(TopicCopy& topic, bool is_dry_run) const -> Outcome<Definition> {
  const auto answer = post(path_of(topic),
                           json::object{{"source", topic.source},
                                        {"partitions", topic.partitions.size()},
                                        {"replication_factor", topic.replication_factor},
                                        {"settings", parsed(topic.settings.own)},
                                        {"inherited", parsed(topic.settings.inherited)},
                                        {"diverged", topic.has_diverged},
                                        {"dry_run", is_dry_run}},
                           topic.failure);
  if (!answer) return std::unexpected(answer.error());
  topic.is_open = flag_at(*answer, "open");
  topic.began = std::chrono::steady_clock::now() -
                std::chrono::milliseconds(json_util::integer_at(*answer, "age_ms"));
  return Definition{count_at(*answer, "partitions").value_or(0),
                    flag_at(*answer, "resumed"),
                    sentences_at(*answer, "notes"),
                    sentences_at(*answer, "omitted"),
                    count_at(*answer, "max_bytes").value_or(INT64_MAX),
                    count_at(*answer, "max_age_ms").value_or(INT64_MAX),
                    count_at(*answer, "max_compacted_bytes").value_or(INT64_MAX)};
}

Outcome<> TopicDestination::locate(TopicCopy& topic, bool trims) const {
  json::array starts;
  for (const PartitionCopy& one : topic.partitions)
    starts.emplace_back(trims ? one.start : 0);
  const auto answer = post(
      path_of(topic) + "/positions",
      json::object{{"source", topic.source}, {"id", kafka_copy_id}, {"starts", std::move(starts)}},
      topic.failure);
  if (!answer || !topic.failure.empty()) return without_value(answer);
  const json::array& rows = items_of(*answer);
  if (rows.size() != topic.partitions.size())
    return fault("the destination has not listed all partitions of topic '{}'", topic.name);
  for (std::size_t i = 0; i < rows.size(); ++i) {
    PartitionCopy& partition = topic.partitions[i];
    const std::uint64_t copied = count_at(rows[i], "copied").value_or(0);
    partition.may_lack_tombstones |= copied > partition.copied;  // another run has read those
    partition.copied = copied;
    partition.stream = text_at(rows[i], "stream");
    partition.destination_start = count_at(rows[i], "start").value_or(0);
    partition.destination_end = count_at(rows[i], "end").value_or(0);
  }
  return {};
}

// If only Warren's start has passed an offset, auto.offset.reset could skip further records.
// An offset behind an open transaction would skip the records that Warren's producers add.
Outcome<std::string> TopicDestination::store_offsets(const std::string& name,
                                                     const SourceGroup& group,
                                                     const TopicCopies& topics) const {
  std::vector<json::array> requests;
  for (const auto& [topic_name, offsets] : group.offsets) {
    const auto topic = topics.find(topic_name);
    if (topic == topics.end() || !topic->second.failure.empty()) continue;
    for (const SourceGroup::Offset& one : offsets) {
      if (one.partition >= topic->second.partitions.size()) continue;
      const PartitionCopy& partition = topic->second.partitions[one.partition];
      const std::uint64_t lowest = one.offset < partition.start ? 0 : partition.destination_start;
      const std::uint64_t highest =
          partition.copied < partition.end ? partition.copied : one.offset;
      if (requests.empty() || requests.back().size() == group_offsets_per_request)
        requests.emplace_back();
      requests.back().push_back(
          json::object{{"topic", topic_name},
                       {"partition", one.partition},
                       {"offset", std::max(std::min(one.offset, highest), lowest)},
                       {"metadata", one.metadata}});
    }
  }
  std::string refusal;
  for (json::array& offsets : requests) {
    const auto stored =
        post(root_ + "/offsets", json::object{{"group", name}, {"offsets", std::move(offsets)}},
             refusal);
    if (!stored) return std::unexpected(stored.error());
  }
  return refusal;
}

Outcome<> TopicDestination::open(const TopicCopy& topic) const {
  return without_value(api_.exchange("POST", path_of(topic) + "/open", ""));
}

}  // namespace warren::migration
