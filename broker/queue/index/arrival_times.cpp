#include "broker/queue/index/arrival_times.h"

#include <algorithm>
#include <utility>
#include <vector>

namespace warren::queue {

namespace {

using ArrivalRun = ArrivalTimes::Run;

constexpr std::size_t max_exact_runs = 256;
constexpr std::uint64_t age_per_merged_span = 100;

ArrivalRun read_arrival_run(ByteReader& in, const ArrivalRun& before) {
  const Ordinal first = before.first.next(in.varint());
  return {first, before.time.next(static_cast<std::uint64_t>(in.zigzag()))};
}

void write_arrival_run(ByteWriter& out, const ArrivalRun& run, const ArrivalRun& before) {
  out.varint(run.first.value - before.first.value);
  out.zigzag(static_cast<std::int64_t>(run.time.value - before.time.value));
}

// The runs that still have messages, and the newest one.
std::vector<ArrivalRun> live_runs(const ArrivalTimes& times, const MessageList& messages) {
  std::vector<ArrivalRun> runs;
  std::optional<Message> message = messages.first();
  ArrivalTimes::Reader reader(times);
  for (ArrivalRun run = reader.run(); reader.advance(); run = reader.run()) {
    if (!message || message->ordinal >= reader.run().first) continue;
    runs.push_back(run);
    message = messages.first(reader.run().first);
  }
  runs.push_back(reader.run());
  return runs;
}

// The messages of `run` arrived before those of `next`, which bounds the error of the merge.
bool may_merge_runs(const ArrivalRun& into, const ArrivalRun& run, const ArrivalRun& next,
                    Stamp now) {
  if (!into.time || !run.time) return into.time == run.time;
  return into.time <= run.time && run.time <= next.time && next.time <= now &&
         (next.time.value - into.time.value) * age_per_merged_span <= now.value - next.time.value;
}

}  // namespace

ArrivalTimes::Reader::Reader(const ArrivalTimes& times)
    : newest_(times.newest_), older_(times.older_->runs) {
  advance();  // reads the first run
  advance();  // makes it the current one
}

bool ArrivalTimes::Reader::advance() {
  if (!next_) return false;
  run_ = *next_;
  if (!older_.at_end())
    next_ = read_arrival_run(older_, run_);
  else if (!std::exchange(has_read_newest_, true))
    next_ = newest_;
  else
    next_.reset();
  return true;
}

Stamp ArrivalTimes::Reader::time_of(Ordinal ordinal) {
  while (next_ && next_->first <= ordinal)
    advance();
  return run_.time;
}

std::optional<Ordinal> ArrivalTimes::Reader::next_before(Stamp time) {
  while (advance())
    if (run_.time < time) return run_.first;
  return std::nullopt;
}

void ArrivalTimes::Older::add(const Run& run) {
  ByteWriter out;
  write_arrival_run(out, run, std::exchange(last, run));
  runs += out.str();
}

void ArrivalTimes::begin_run(const Run& run, Stamp now, const MessageList& messages) {
  older_.edit().add(std::exchange(newest_, run));
  if (older_->runs.size() >= older_->compact_at_bytes) compact(now, messages);
}

// The next compaction waits until the runs have grown by half, so each run costs a constant time.
void ArrivalTimes::compact(Stamp now, const MessageList& messages) {
  std::vector<Run> runs = live_runs(*this, messages);
  runs.front().first = Ordinal();
  Older kept;
  for (std::size_t i = 0; i + 1 < runs.size(); ++i)
    if (i == 0 || runs.size() <= max_exact_runs ||
        !may_merge_runs(kept.last, runs[i], runs[i + 1], now))
      kept.add(runs[i]);
  kept.compact_at_bytes = std::max(least_compaction_bytes, kept.runs.size() * 3 / 2);
  older_.edit() = std::move(kept);
}

void ArrivalTimes::shift(std::int64_t ms) {
  std::vector<Run> runs;
  Reader reader(*this);
  do {
    runs.push_back(reader.run());
    if (runs.back().time) runs.back().time.value += static_cast<std::uint64_t>(ms);
  } while (reader.advance());
  restart(runs.front().time);
  for (std::size_t i = 1; i < runs.size(); ++i)
    older_.edit().add(std::exchange(newest_, runs[i]));
}

void ArrivalTimes::encode(ByteWriter& out) const {
  out.string(older_->runs);
  if (!older_->runs.empty()) out.varint(older_->compact_at_bytes);
  write_arrival_run(out, newest_, older_->last);
}

bool ArrivalTimes::decode(ByteReader& in) {
  if (const std::string_view runs = in.string(); !runs.empty()) {
    Older& older = older_.edit();
    older.runs = runs;
    older.compact_at_bytes = in.varint();
    ByteReader each(runs);
    while (each.ok() && !each.at_end())
      older.last = read_arrival_run(each, older.last);
    if (!each.ok()) return false;
  }
  newest_ = read_arrival_run(in, older_->last);
  return in.ok();
}

}  // namespace warren::queue
