#include "broker/ctl/backup/restore/topic_locks.h"

#include <algorithm>
#include <boost/json/serialize.hpp>
#include <cstddef>
#include <string>

namespace warren::ctl::backup {

namespace {

namespace json = boost::json;

constexpr std::size_t locked_names_per_request = 256;

Checked<> post_names(const Options& options, const std::string& path, json::object body,
                     const json::array& names, const char* member = "names") {
  for (std::size_t first = 0; first < names.size(); first += locked_names_per_request) {
    const std::size_t end = std::min(names.size(), first + locked_names_per_request);
    body[member] = json::array(names.begin() + first, names.begin() + end);
    const auto reply = call_node(options, {"POST", path, json::serialize(body)});
    if (!reply) return std::unexpected(reply.error());
    body.erase("saved_epoch");  // only the first request begins an epoch
  }
  return {};
}

}  // namespace

Checked<> lock_names(const Options& options, const RestoreJournal& journal,
                     const json::array& names) {
  return post_names(options, journal.path() + "/locks", {}, names);
}

Checked<> permit_writes(const Options& options, const RestoreJournal& journal,
                        const json::array& names) {
  return post_names(options, journal.path() + "/locks", {}, names, "writable");
}

json::array truncated_streams(const RestorePlan& plan) {
  json::array rows;
  for (const auto& [id, to] : plan.destinations)
    if (to.stream_arguments.is_object() && !to.has_messages && !to.is_secondary)
      rows.emplace_back(json::object{
          {"vhost", to.vhost}, {"name", to.name}, {"leader_epochs", to.leader_epochs}});
  return rows;
}

// A topic that exists has no id in the plan, and its other partitions stay available.
Checked<> lock_topics(const Options& options, const RestoreJournal& journal,
                      const RestorePlan& plan) {
  json::array names = truncated_streams(plan);
  std::int64_t highest = 0;
  for (const json::value& stream : names)
    for (const json::value& start : items_at(stream, "leader_epochs"))
      highest = std::max(highest, integer_at(start, "epoch"));
  for (const json::value& topic : items_at(plan.definitions, "warren_topics"))
    if (!at(topic, "id").is_null())
      names.emplace_back(json::object{{"vhost", at(topic, "vhost")}, {"name", at(topic, "name")}});
  return post_names(options, journal.path() + "/locks",
                    {{"saved_epoch", highest}, {"writable", json::array()}}, names);
}

Checked<> start_epochs(const Options& options, const RestorePlan& plan, std::uint64_t started_ms) {
  return post_names(options, "/api/warren/backup/restore/epochs", {{"started_ms", started_ms}},
                    truncated_streams(plan));
}

}  // namespace warren::ctl::backup
