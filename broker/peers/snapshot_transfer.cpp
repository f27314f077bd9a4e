#include "broker/peers/snapshot_transfer.h"

#include <fmt/format.h>

#include <algorithm>
#include <future>
#include <string>
#include <utility>

#include "broker/peers/raft_codec.h"
#include "broker/runtime/log.h"
#include "raft/configuration.h"
#include "storage/integrity/damage_reports.h"

namespace warren::peers {

namespace {

// Small enough that a message to a client rarely waits behind a part.
constexpr std::size_t part_bytes = 256u << 10;
// A stream waits briefly for the repair of an entry, and then lets the other groups have their
// turn.
constexpr Milliseconds repair_poll_period{50};
constexpr int most_repair_polls = 60;
constexpr int most_missing_reported = 256;
constexpr std::uint64_t least_bytes_between_settled = 64u << 20;

// A part of the state is sent as one chunk: the key's length, the key, then the data.
std::string encode_chunk(const storage::SnapshotPart& part) {
  std::string chunk;
  chunk.push_back(static_cast<char>(part.key.size()));
  chunk += part.key;
  chunk += part.octets;
  return chunk;
}

}  // namespace

SnapshotTransfer::SnapshotTransfer(storage::Database& database, storage::ReadPool& pool,
                                   const SnapshotJob& job, Pause pause)
    : database_(database),
      job_(job),
      pause_(std::move(pause)),
      entries_(database, pool, raft::GroupId(job.group.value)) {
  head_.set_group(job.group.value);
  encode(job.to, *head_.mutable_to());
  head_.set_term(job.term.value);
}

// A reactor that has stopped does not answer.
template <typename Answer>
std::optional<Answer> SnapshotTransfer::ask(std::function<Answer(SnapshotSource&)> question) {
  const auto promise = std::make_shared<std::promise<std::optional<Answer>>>();
  auto answer = promise->get_future();
  job_.with_source([promise, question = std::move(question)](SnapshotSource* source) {
    promise->set_value(source != nullptr ? std::optional<Answer>(std::in_place, question(*source))
                                         : std::nullopt);
  });
  while (answer.wait_for(repair_poll_period) != std::future_status::ready)
    if (!pause_(Milliseconds(0))) return std::nullopt;
  return answer.get();
}

bool SnapshotTransfer::prepare() {
  const auto start = ask<std::optional<SnapshotSource::Start>>(&SnapshotSource::start);
  const auto snapshot = entries_.snapshot_index();
  if (!start || !*start || !snapshot) return false;
  start_ = **start;
  sent_ = start_.state_only ? *snapshot : start_.held;
  runtime::log_info(
      "group {}: sending the snapshot at log entry {} to {}, without entries up to {}",
      job_.group.value, snapshot->value, job_.to_name, sent_.value);
  if (start_.cluster_id) head_.set_cluster_id(*start_.cluster_id);
  return true;
}

bool SnapshotTransfer::keep_log() {
  const auto keep = [](SnapshotSource& source) {
    source.keep_log();
    return true;
  };
  return ask<bool>(keep).has_value();
}

bool SnapshotTransfer::send(proto::SnapshotPart part) {
  part.MergeFrom(head_);
  part.set_after(sent_.value);
  const std::size_t bytes = part.ByteSizeLong();
  sent_bytes_ += bytes;
  part.set_unpaced(credit_.covers(bytes, entries_.retained_bytes()));
  return write_(std::move(part));
}

// An absent entry may be left out only if the state does not name it any more.
std::optional<storage::LiveEntryReader::Batch> SnapshotTransfer::read_batch(
    const storage::IndexRuns& wanted) {
  for (int polls = 1;; ++polls) {
    auto batch = entries_.read(wanted, sent_, part_bytes);
    const auto missing = batch.absent.empty()
                             ? std::optional(storage::IndexRuns())
                             : ask<storage::IndexRuns>([absent = batch.absent](auto& source) {
                                 return source.required(absent);
                               });
    if (!missing || !entries_.snapshot_index()) return std::nullopt;
    if (missing->empty() && batch.through > sent_) return batch;
    auto index = storage::first_above(*missing, {});
    if (index) batch.error = fmt::format("entry {}: {}", index->value, storage::missing_entry);
    for (int count = 0; index && count < most_missing_reported; ++count) {
      storage::report_damage(database_,
                             {raft::GroupId(job_.group.value), *index, storage::missing_entry});
      index = storage::first_above(*missing, *index);
    }
    if (polls == most_repair_polls)
      runtime::log_error("group {}: cannot read the snapshot to send: {}. Check this node's disk",
                         job_.group.value, batch.error);
    if (polls == most_repair_polls || !pause_(repair_poll_period)) return std::nullopt;
  }
}

bool SnapshotTransfer::send_entries(raft::Index limit) {
  while (sent_ < limit) {
    const auto window = ask<SnapshotSource::Window>(
        [after = sent_, limit](auto& source) { return source.list(after, limit); });
    if (!window) return false;
    while (sent_ < window->through) {
      proto::SnapshotPart part;
      raft::Index through = window->through;
      if (storage::first_above(window->entries, sent_)) {
        const auto batch = read_batch(window->entries);
        if (!batch) return false;
        for (const raft::Entry& entry : batch->entries)
          encode(entry, *part.add_live_entries());
        if (storage::first_above(window->entries, batch->through)) through = batch->through;
      }
      part.set_through(through.value);
      if (!send(std::move(part))) return false;
      sent_ = through;
    }
  }
  return true;
}

// Names the entries that this stream has staged, and that have been settled since.
bool SnapshotTransfer::send_settled() {
  for (raft::Index after = start_.held; after < sent_;) {
    const auto window = ask<SnapshotSource::Window>(
        [after, limit = sent_](auto& source) { return source.list(after, limit); });
    if (!window) return false;
    proto::SnapshotPart part;
    for (const storage::IndexRange& run :
         storage::difference_of({{after.next(), window->through}}, window->entries)) {
      part.add_settled(run.first.value);
      part.add_settled(run.last.value);
    }
    if (!send(std::move(part))) return false;
    after = window->through;
  }
  return true;
}

// Returns the snapshot that the staged entries have reached. The first part is empty: it makes the
// follower discard entries that it has staged before a forced recovery.
std::unique_ptr<storage::SnapshotReader> SnapshotTransfer::stage_entries() {
  if (!send({})) return nullptr;
  // A follower that gains only slowly must not collect all that expires meanwhile. It hears of that
  // whenever it has received as much again as in the first round.
  std::uint64_t interval = 0, next_settled = 0;
  while (const auto newest = entries_.snapshot_index()) {
    if (*newest > sent_) {
      if (!send_entries(*newest)) return nullptr;
      if (sent_bytes_ < next_settled) continue;
      if (interval == 0)
        interval = std::max(sent_bytes_, least_bytes_between_settled);
      else if (!send_settled())
        return nullptr;
      next_settled = sent_bytes_ + interval;
      continue;
    }
    // A former leader may have staged entries beyond this replica's snapshot.
    if (*newest < sent_) {
      job_.with_source([index = sent_](SnapshotSource* source) {
        if (source != nullptr) source->provide(index);
      });
      return nullptr;
    }
    if (!keep_log()) return nullptr;
    auto snapshot = storage::SnapshotReader::open(database_, raft::GroupId(job_.group.value));
    if (!snapshot || snapshot->meta().index == sent_) return snapshot;
  }
  return nullptr;
}

bool SnapshotTransfer::send_state(storage::SnapshotReader& snapshot) {
  for (auto parts = snapshot.next_parts(part_bytes); !parts.empty();
       parts = snapshot.next_parts(part_bytes)) {
    proto::SnapshotPart message;
    for (const storage::SnapshotPart& part : parts)
      message.add_chunks(encode_chunk(part));
    if (!send(std::move(message))) return false;
  }
  if (snapshot.error().empty()) return true;
  runtime::log_error("group {}: cannot read the snapshot to send: {}. Check this node's disk",
                     job_.group.value, snapshot.error());
  return false;
}

std::optional<raft::Index> SnapshotTransfer::run(Write write) {
  write_ = std::move(write);
  if (!start_.cluster_id && !start_.state_only && !keep_log()) return std::nullopt;
  auto snapshot = start_.cluster_id && !start_.state_only
                      ? stage_entries()
                      : storage::SnapshotReader::open(database_, raft::GroupId(job_.group.value));
  if (!snapshot) return std::nullopt;
  const raft::SnapshotMeta meta = snapshot->meta();
  if (start_.state_only) sent_ = meta.index;
  head_.set_snapshot_index(meta.index.value);
  head_.set_snapshot_term(meta.term.value);
  head_.set_configuration(raft::encode_configuration(meta.configuration));
  if (!send_state(*snapshot)) return std::nullopt;
  snapshot.reset();
  proto::SnapshotPart last;
  last.set_last(true);
  if (!send_entries(meta.index) || !send(std::move(last))) return std::nullopt;
  return meta.index;
}

}  // namespace warren::peers
