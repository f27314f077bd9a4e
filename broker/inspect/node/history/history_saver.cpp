#include "broker/inspect/node/history/history_saver.h"

#include <limits>
#include <utility>

namespace warren::inspect {

namespace {

constexpr std::uint64_t history_bytes_per_save = 4u << 20;  // or one record, if that is larger

// Appended records keep their full resolution, so a file is replaced when it outgrows its archive.
std::uint64_t file_limit_of(const history::Archive& archive) {
  constexpr std::uint64_t slack_bytes = 16u << 10;
  return 2 * archive.memory_bytes() + slack_bytes;
}

}  // namespace

void HistorySaver::load(std::function<void(history::Archive)> found, std::function<void()> done) {
  is_busy_ = true;
  disk_.post([this, found = std::move(found), done = std::move(done)] {
    folder_.load([&](history::Archive archive, std::uint64_t size) {
      worker_.post([this, found, archive = std::move(archive), size]() mutable {
        stored_[archive.run] = {archive.last, size};
        found(std::move(archive));
      });
    });
    worker_.post([this, done] {
      is_busy_ = false;
      done();
    });
  });
}

void HistorySaver::save(const history::Collection& collection) {
  if (calls_until_retry_ > 0) --calls_until_retry_;
  if (is_busy_ || calls_until_retry_ > 0) return;
  std::vector<Write> writes = plan(collection, history_bytes_per_save);
  if (!writes.empty()) submit(std::move(writes));
}

void HistorySaver::save_finally(const history::Collection& collection) {
  submit(plan(collection, std::numeric_limits<std::uint64_t>::max()));
}

std::vector<HistorySaver::Write> HistorySaver::plan(const history::Collection& collection,
                                                    std::uint64_t enough_bytes) {
  std::vector<Write> writes;
  std::erase_if(stored_, [&](const auto& one) {
    if (collection.find(one.first) != nullptr) return false;
    writes.push_back({one.first});
    return true;
  });
  std::uint64_t bytes = 0;
  for (const auto& [run, archive] : collection.archives()) {
    Stored& stored = stored_[run];
    const std::uint64_t limit = file_limit_of(archive);
    const bool is_behind = stored.size == 0 || stored.last != archive.last;
    if (!(is_behind && bytes < enough_bytes) && stored.size <= limit) continue;
    Write write{run};
    if (is_behind && stored.size > 0 && archive.can_continue(stored.last))
      write.record = archive.record(stored.last);
    write.replaces =
        write.record.empty() || stored.size + HistoryFolder::stored_bytes(write.record) > limit;
    if (write.replaces) write.record = archive.record();
    stored = {archive.last,
              (write.replaces ? 0 : stored.size) + HistoryFolder::stored_bytes(write.record)};
    bytes += write.record.size();
    writes.push_back(std::move(write));
  }
  return writes;
}

void HistorySaver::submit(std::vector<Write> writes) {
  is_busy_ = true;
  disk_.post([this, writes = std::move(writes)] {
    std::vector<history::RunId> failed;
    for (const Write& write : writes)
      if (write.record.empty())
        folder_.remove(write.run);
      else if (!folder_.write(write.run, write.record, write.replaces))
        failed.push_back(write.run);
    worker_.post([this, failed = std::move(failed)] {
      is_busy_ = false;
      if (!failed.empty()) calls_until_retry_ = history::minute;
      for (const history::RunId& run : failed)
        stored_[run].size = 0;
    });
  });
}

}  // namespace warren::inspect
