#include "broker/ctl/backup/restore/topic_replacement.h"

#include <fmt/chrono.h>
#include <fmt/format.h>

#include <algorithm>
#include <boost/json/serialize.hpp>
#include <ctime>
#include <utility>
#include <vector>

#include "broker/ctl/backup/restore/record_sender.h"
#include "broker/ctl/backup/restore/topic_locks.h"
#include "broker/ctl/progress.h"

namespace warren::ctl::backup {

namespace {

namespace json = boost::json;
using json_util::text_at;

class TopicReplacement {
 public:
  TopicReplacement(const Options& options, json::value topic, std::string copy_name)
      : options_(options),
        topic_(std::move(topic)),
        vhost_(text_at(topic_, "vhost")),
        copy_name_(std::move(copy_name)) {
    for (const json::value& name : items_at(topic_, "partitions"))
      partitions_.push_back({name.is_string() ? std::string(name.get_string()) : ""});
    if (partitions_.empty()) partitions_.push_back({text_at(topic_, "name")});
  }

  // `earlier_copy` is that of an interrupted run, or null.
  Checked<> run(const RestoreJournal& journal, const json::value& earlier_copy) {
    json::array names;
    names.emplace_back(named(copy_name_));
    for (const std::string& stream : streams_of(topic_))
      names.emplace_back(named(stream));
    Checked<> done = permit_writes(options_, journal, names);
    if (done) done = lock_names(options_, journal, names);
    // A transaction that committed later would lack its records in the copy.
    if (done) done = stop("transactions");
    if (done && earlier_copy.is_object()) done = remove(earlier_copy);
    // Other protocols can write during the first pass, and are refused from the second.
    if (done) done = copy_partitions();
    if (done) done = stop("writes");
    if (done) done = copy_partitions();
    return done ? remove(topic_) : done;
  }

 private:
  struct Partition {
    std::string stream;      // empty if it is missing
    std::uint64_t next = 0;  // the offset to copy
  };

  json::object named(const std::string& name) const { return {{"vhost", vhost_}, {"name", name}}; }
  std::string copy_of(std::size_t number) const { return fmt::format("{}-{}", copy_name_, number); }

  Checked<> remove(const json::value& topic) const {
    const auto reply = call_node(
        options_,
        {"DELETE", path_of("warren/backup/restore/topics", {vhost_, text_at(topic, "id")}), ""});
    if (!reply && reply.error().code != code_not_found) return std::unexpected(reply.error());
    return {};
  }

  Checked<> stop(const char* activity) const {
    const std::string path =
        path_of("warren/backup/restore/topics", {vhost_, text_at(topic_, "id"), activity});
    const auto reply = call_node(options_, {"DELETE", path, ""});
    return reply ? Checked<>() : std::unexpected(reply.error());
  }

  // The copy keeps its records until an operator deletes it.
  Checked<> declare_copy() const {
    say(options_, fmt::format("Copying the present topic's records to '{}'", copy_name_));
    json::object exchange = named(copy_name_), topic = exchange;
    exchange["type"] = "direct";
    exchange["durable"] = true;
    topic["settings"] = json::object{{"retention.ms", "-1"}, {"retention.bytes", "-1"}};
    json::array queues, streams;
    for (std::size_t number = 0; number < partitions_.size(); ++number) {
      json::object queue = named(copy_of(number));
      queue["durable"] = true;
      queue["arguments"] = json::object{{"x-queue-type", "stream"}};
      queues.emplace_back(std::move(queue));
      streams.emplace_back(copy_of(number));
    }
    topic["partitions"] = std::move(streams);
    json::object file{{"product_name", "Warren"}, {"queues", std::move(queues)}};
    file["exchanges"].emplace_array().emplace_back(std::move(exchange));
    file["warren_topics"].emplace_array().emplace_back(std::move(topic));
    const auto reply = call_node(options_, {"POST", "/api/definitions", json::serialize(file)});
    return reply ? Checked<>() : std::unexpected(reply.error());
  }

  Checked<> copy_partitions() {
    for (std::size_t number = 0; number < partitions_.size(); ++number) {
      if (partitions_[number].stream.empty()) continue;
      if (auto done = check_nothing_waits(partitions_[number].stream); !done) return done;
      if (auto done = catch_up(number); !done) return done;
    }
    return {};
  }

  // A delayed or prepared message has no offset yet, so the copy would lack it.
  Checked<> check_nothing_waits(const std::string& stream) const {
    const auto queue = call_node(
        options_, {"GET", path_of("queues", {vhost_, stream}) + "?enable_queue_totals=true", ""});
    if (!queue) return std::unexpected(queue.error());
    const auto delayed = json_util::count_at(queue->body, "messages_delayed");
    if (!delayed)
      return failure(fmt::format("stream '{}' did not report its length", stream),
                     exit_unavailable);
    if (*delayed == 0) return {};
    return failure(fmt::format(
        "stream '{}' has {} delayed or prepared messages, which cannot be copied: wait until they "
        "are due or decided",
        stream, *delayed));
  }

  Checked<> catch_up(std::size_t number) {
    auto& [stream, next] = partitions_[number];
    const std::string path = path_of("warren/backup/streams", {vhost_, stream});
    const auto bounds = call_node(options_, {"GET", path + "/bounds?stable=true", ""});
    if (!bounds) return std::unexpected(bounds.error());
    next = std::max(next, json_util::count_at(bounds->body, "first").value_or(0));
    const std::uint64_t end = json_util::count_at(bounds->body, "end").value_or(0);
    if (next >= end) return {};
    Checked<> done = std::exchange(has_copy_, true) ? Checked<>() : declare_copy();
    RecordSender sender(options_, 0, progress_);
    while (done && next < end) {
      const auto page =
          call_node(options_, {"GET", fmt::format("{}/rows?from={}", path, next), ""});
      if (!page) return std::unexpected(page.error());
      done = copy_page(page->bytes, number, sender);
    }
    if (done) done = sender.finish();
    if (done && progress_.skipped > 0)
      return failure(fmt::format("topic '{}' was deleted meanwhile", copy_name_));
    return done;
  }

  // See protocols/http/backup/stream_rows.cpp.
  Checked<> copy_page(std::string_view page, std::size_t number, RecordSender& sender) {
    std::uint64_t& next = partitions_[number].next;
    const Destination to{vhost_, copy_of(number)};
    ByteReader in(page);
    if (const std::uint64_t end = in.varint(); in.at_end()) next = std::max(next, end);
    while (!in.ok() || !in.at_end()) {
      const auto record = queue::IndexRecord::decode(in);
      const auto content = queue::decode_saved_content(in.string());
      if (!record || !content || !in.ok()) return failure("the node has sent malformed rows");
      next = record->number + record->records;
      if (auto done = sender.send_whole(to, *record, 0, *content); !done) return done;
    }
    return {};
  }

  const Options& options_;
  const json::value topic_;
  const std::string vhost_, copy_name_;
  std::vector<Partition> partitions_;
  RestoreProgress progress_;
  bool has_copy_ = false;
};

}  // namespace

std::string replaced_topic_name(const std::string& topic, std::uint64_t started_ms) {
  constexpr std::size_t kept_characters = 200;
  return fmt::format("{}.replaced.{:%Y%m%dT%H%M%S}.{:03}Z", topic.substr(0, kept_characters),
                     fmt::gmtime(static_cast<std::time_t>(started_ms / 1000)), started_ms % 1000);
}

Checked<> make_way_for_topic(const Options& options, const RestoreJournal& journal,
                             const Selection& selection, const std::string& copy_name) {
  const auto present = call_node(options, {"GET", "/api/definitions?queue_ids=true", ""});
  if (!present) return std::unexpected(present.error());
  const std::string vhost = target_vhost_of(selection);
  const json::value topic = topic_row(present->body, vhost, *selection.topic);
  if (topic.is_null()) return {};
  return TopicReplacement(options, topic, copy_name)
      .run(journal, topic_row(present->body, vhost, copy_name));
}

}  // namespace warren::ctl::backup
