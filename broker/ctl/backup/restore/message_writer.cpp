#include "broker/ctl/backup/restore/message_writer.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json/serialize.hpp>
#include <future>
#include <numeric>

#include "broker/base/at_most_once.h"
#include "broker/base/utf8.h"
#include "broker/ctl/progress.h"

namespace warren::ctl::backup {

namespace {

namespace json = boost::json;
using WriteStage = MessageWriter::Stage;

// A group has one request in flight, to keep its order. That alone would leave the disks idle.
constexpr std::size_t parallel_groups = 3;
constexpr std::size_t positions_per_request = 2048;

WriteStage stage_of(const queue::IndexRecord& record, const Destination& to) {
  if (to.is_secondary) return WriteStage::secondaries;
  if (record.kind == queue::IndexRecord::Kind::delayed) return WriteStage::delayed;
  if (record.kind != queue::IndexRecord::Kind::in_stream) return WriteStage::queues;
  return to.is_hidden ? WriteStage::histories : WriteStage::streams;
}

// Saves a pass over the indexes in the common cases.
bool may_have_records(const RestorePlan& plan, WriteStage stage) {
  return std::ranges::any_of(plan.destinations, [stage](const auto& entry) {
    const Destination& to = entry.second;
    if (stage == WriteStage::streams) return to.stream_arguments.is_object();
    if (stage == WriteStage::histories) return to.is_hidden;
    return stage == WriteStage::queues || to.is_secondary;
  });
}

}  // namespace

MessageWriter::MessageWriter(const Options& options, const RestorePlan& plan,
                             const SavedRecords& records, std::uint64_t restore_id,
                             RestoreProgress& progress)
    : options_(options),
      plan_(plan),
      records_(records),
      restore_id_(restore_id),
      progress_(progress),
      targets_(plan.targets.size()) {}

Checked<> MessageWriter::find_positions() {
  std::vector<std::size_t> all(targets_.size());
  std::iota(all.begin(), all.end(), std::size_t{0});
  keeps_offsets_ = true;
  return ask_positions(all);
}

Checked<> MessageWriter::check_positions() {
  std::vector<std::size_t> written;
  for (std::size_t i = 0; i < targets_.size(); ++i)
    if (targets_[i].next > 0) written.push_back(i);
  if (auto done = ask_positions(written); !done) return done;
  for (const std::size_t i : written) {
    if (targets_[i].is_missing || targets_[i].arrived >= targets_[i].next) continue;
    const Destination& to = plan_.destinations.at(plan_.targets[i]);
    return failure(fmt::format("queue '{}' in virtual host '{}' has got only {} of {} messages",
                               to.name, to.vhost, targets_[i].arrived, targets_[i].next),
                   exit_unavailable);
  }
  return {};
}

Checked<> MessageWriter::ask_positions(const std::vector<std::size_t>& targets) {
  const std::string path = fmt::format("/api/warren/backup/restore/positions?id={}", restore_id_);
  for (std::size_t first = 0; first < targets.size(); first += positions_per_request) {
    json::array queues;
    for (std::size_t i = first; i < std::min(targets.size(), first + positions_per_request); ++i) {
      const Destination& to = plan_.destinations.at(plan_.targets[targets[i]]);
      queues.emplace_back(json::array{to.vhost, to.name, to.is_hidden});
    }
    const auto reply = call_node(options_, {"POST", path, json::serialize(queues)});
    if (!reply) return std::unexpected(reply.error());
    const json::array& indexes = items_of(reply->body);
    if (indexes.size() != queues.size())
      return failure("the node's answer about the progress of the restore is malformed");
    for (std::size_t i = 0; i < indexes.size(); ++i) {
      Target& target = targets_[targets[first + i]];
      target.arrived = static_cast<std::uint64_t>(json_util::integer_of(indexes[i]));
      target.is_missing = indexes[i].is_null();
    }
  }
  return {};
}

Checked<> MessageWriter::write(Stage stage) {
  if (!(stage == Stage::delayed ? has_delayed_.load() : may_have_records(plan_, stage))) return {};
  const std::vector<json::array>& groups = records_.groups();
  std::atomic<std::size_t> next = 0;
  const auto write_groups = [&]() -> Checked<> {
    Checked<> done;
    for (std::size_t group = next++; done && group < groups.size(); group = next++)
      for (const json::value& index : groups[group])
        if (done) done = write_index(index, stage);
    // Only the first error is reported, because later ones may be its consequences.
    return done || has_failed_.exchange(true) ? Checked<>() : done;
  };
  std::vector<std::future<Checked<>>> threads(stage == Stage::secondaries ? 1 : parallel_groups);
  for (auto& thread : threads)
    thread = std::async(std::launch::async, write_groups);
  for (auto& thread : threads)
    if (auto done = thread.get(); !done) return done;
  return {};
}

Checked<> MessageWriter::write_index(const json::value& index, Stage stage) {
  const auto contents = records_.contents_of(index);
  if (!contents) return std::unexpected(contents.error());
  ContentStore& store = **contents;
  RecordSender sender(options_, restore_id_, progress_,
                      EntryIndex(json_util::count_at(index, "state_entry").value_or(0)));
  const auto send = [&](const Destination& to, queue::IndexRecord& record) -> Checked<> {
    if (has_failed_) return failure("another group has failed");
    const Stage own_stage = stage_of(record, to);
    if (own_stage == Stage::delayed) has_delayed_ = true;
    if (own_stage != stage) return {};
    if (!record.is_message()) {
      const Checked<bool> is_kept = keeps_offsets_ ? has_offset(to, record.text) : false;
      if (!is_kept) return std::unexpected(is_kept.error());
      return *is_kept ? Checked<>() : sender.send(to, std::move(record), 0, store);
    }
    if (auto done = unflag_if_unsent(to, record, store); !done) return done;
    Target& target = targets_[to.target];
    const std::uint64_t position = target.next++;
    if (position < target.arrived) return {};
    return sender.send(to, std::move(record), position, store);
  };
  const Checked<> done = records_.read(index, send);
  return done ? sender.finish() : done;
}

Checked<bool> MessageWriter::has_offset(const Destination& to, std::string_view consumer) {
  std::optional<std::set<std::string>>& consumers = targets_[to.target].consumers;
  if (!consumers) {
    const auto reply =
        call_node(options_, {"GET", path_of("queues", {to.vhost, to.name, "offsets"}), ""});
    if (!reply && reply.error().code != code_not_found) return std::unexpected(reply.error());
    consumers.emplace();
    if (reply)
      for (const json::value& row : items_of(reply->body))
        consumers->insert(json_util::text_at(row, "consumer"));
  }
  return consumers->contains(as_utf8(std::string(consumer)));
}

// A backup also flags messages that were only about to be delivered, and an MQTT session would
// discard those of QoS 0. A flag covers all earlier messages, so the later ones lose theirs too.
Checked<> MessageWriter::unflag_if_unsent(const Destination& to, queue::IndexRecord& record,
                                          ContentStore& store) {
  using Kind = queue::IndexRecord::Kind;
  if (record.kind != Kind::redelivered) return {};
  bool& has_had_qos_0 = targets_[to.target].has_had_qos_0;
  if (!has_had_qos_0) {
    const auto bytes = store.read(record.id);
    if (!bytes) return std::unexpected(bytes.error());
    const auto content = queue::decode_saved_content(*bytes);
    has_had_qos_0 = content && is_at_most_once(to.name, content->native);
  }
  if (has_had_qos_0) record.kind = Kind::ready;
  return {};
}

}  // namespace warren::ctl::backup
