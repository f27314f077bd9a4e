#include "broker/migration/streams/group_offsets.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <set>
#include <span>
#include <utility>
#include <vector>

namespace warren::migration {

namespace {

constexpr std::size_t copied_commits_per_request = 500;  // each may have 4 KiB of metadata

class GroupOffsetsCopy {
 public:
  explicit GroupOffsetsCopy(const GroupOffsetsJob& job) : job_(job), vhost_(escaped(job.vhost)) {}

  Outcome<> run() {
    const Outcome<json::array> groups = list("groups/" + vhost_);
    if (!groups) return without_value(groups);
    Outcome<> outcome;
    for (const json::value& group : *groups)
      if (Outcome<> copied = copy(text_at(group, "name")); !copied) outcome = std::move(copied);
    for (const std::string& stream : unsaved_)
      if (Outcome<> saved = job_.streams.at(stream)->save(); !saved) return saved;
    return outcome;
  }

 private:
  struct Change {
    StreamJob* stream = nullptr;
    CopiedOffset offset;
    json::object row;
  };

  // 404 means that it has just been deleted. A warning means that the list is incomplete.
  Outcome<json::array> list(const std::string& resource) const {
    const std::string path = "warren/kafka/" + resource;
    const Outcome<Api::Response> response = job_.source.request("GET", path);
    if (!response) return std::unexpected(response.error());
    if (response->status == 404) return json::array();
    if (response->status != 200) return std::unexpected(job_.source.error_of(path, *response));
    if (!response->warnings.empty()) return std::unexpected(response->warnings.front());
    return items_of(response->body);
  }

  // Returns null if the partition is not among the job's streams.
  Outcome<StreamJob*> stream_of(const std::string& topic, std::uint64_t partition) {
    if (!partitions_.contains(topic)) {
      const auto rows = list(fmt::format("topics/{}/{}/partitions", vhost_, escaped(topic)));
      if (!rows) return std::unexpected(rows.error());
      for (const json::value& row : *rows)
        if (const auto found = job_.streams.find(text_at(row, "stream"));
            found != job_.streams.end())
          partitions_[topic][count_at(row, "partition").value_or(0)] = found->second;
    }
    return partitions_[topic][partition];
  }

  Outcome<> copy(const std::string& group) {
    if (group.empty()) return fault("a group has an empty name. Delete it at the source");
    const auto rows = list(fmt::format("groups/{}/{}/offsets", vhost_, escaped(group)));
    if (!rows) return without_value(rows);
    std::vector<Change> changes;
    for (const json::value& row : *rows) {
      const auto stream = stream_of(text_at(row, "topic"), count_at(row, "partition").value_or(0));
      if (!stream) return without_value(stream);
      if (*stream != nullptr) add_change(group, row, **stream, changes);
    }
    for (std::span<const Change> rest = changes; !rest.empty();) {
      const auto some = rest.first(std::min(rest.size(), copied_commits_per_request));
      store(group, some);
      rest = rest.subspan(some.size());
    }
    return {};
  }

  static void add_change(const std::string& group, const json::value& row, StreamJob& stream,
                         std::vector<Change>& changes) {
    const auto offset = count_at(row, "offset");
    if (!offset) return;
    const CopyState& state = stream.position.copy;
    const auto translated = state.map.translate(*offset);
    if (!translated)
      return stream.report_omission(fmt::format(
          "the offset of group '{}' has no counterpart at the destination, and was not copied",
          group));
    json::object out{{"topic", member(row, "topic")},
                     {"partition", member(row, "partition")},
                     {"offset", *translated},
                     {"metadata", member(row, "metadata")}};
    if (const auto known = state.groups.find(group); known != state.groups.end()) {
      // A resumed run has a thinned map, which can translate the same offset to a lower one.
      if (known->second.source == *offset && known->second.destination >= *translated) return;
      if (known->second.destination > *translated) out["replaces"] = known->second.destination;
    }
    changes.push_back({&stream, {*offset, *translated}, std::move(out)});
  }

  void store(const std::string& group, std::span<const Change> changes) {
    json::array rows;
    for (const Change& change : changes)
      rows.push_back(change.row);
    const std::string path = fmt::format("warren/kafka/migration/{}/offsets", vhost_);
    const auto response = job_.destination.request(
        "POST", path, json::object{{"group", group}, {"offsets", std::move(rows)}});
    std::string error;
    if (!response)
      error = response.error();
    else if (response->status == 404 || response->status == 405)
      error = "upgrade the destination first";
    else if (response->status >= 300)
      error = job_.destination.error_of(path, *response);
    for (const Change& change : changes) {
      const std::string& name = change.stream->stream.name;
      if (error.empty()) {
        change.stream->position.copy.groups[group] = change.offset;
        unsaved_.insert(name);
      } else {
        job_.on_failed(name,
                       fmt::format("the offset of group '{}' was not copied: {}", group, error));
      }
    }
  }

  const GroupOffsetsJob& job_;
  const std::string vhost_;                                                // escaped
  std::map<std::string, std::map<std::uint64_t, StreamJob*>> partitions_;  // by topic
  std::set<std::string> unsaved_;
};

}  // namespace

void copy_group_offsets(const GroupOffsetsJob& job) {
  if (job.streams.empty()) return;
  if (const Outcome<> copied = GroupOffsetsCopy(job).run(); !copied)
    for (const auto& [name, stream] : job.streams)
      job.on_failed(name, "the offsets of Kafka's groups were not copied: " + copied.error());
}

}  // namespace warren::migration
