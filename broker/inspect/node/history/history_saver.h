// HistorySaver: keeps the files of the history in step with a collection. The files are read and
// written on another thread, so a stalled disk delays neither samples nor listings. Owned by the
// HistoryRecorder; lives on the worker, and must outlive the tasks of both threads.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "broker/history/collection.h"
#include "broker/inspect/node/history/history_folder.h"
#include "broker/runtime/scheduler.h"

namespace warren::inspect {

class HistorySaver {
 public:
  HistorySaver(std::filesystem::path folder, runtime::Scheduler& worker, runtime::Scheduler& disk)
      : folder_(std::move(folder)), worker_(worker), disk_(disk) {}

  // Passes each stored archive to `found`, and then calls `done`. Both run on the worker.
  void load(std::function<void(history::Archive)> found, std::function<void()> done);
  // Call it once a period. It does nothing while the disk is busy with an earlier call, and for a
  // minute after a failure.
  void save(const history::Collection& collection);
  // Saves everything, after the earlier writes. Nothing may be called afterwards.
  void save_finally(const history::Collection& collection);

 private:
  struct Stored {
    history::Period last;
    std::uint64_t size = 0;  // 0: the file must be replaced
  };
  struct Write {
    history::RunId run;
    std::string record;  // empty: the file is deleted
    bool replaces = false;
  };

  std::vector<Write> plan(const history::Collection& collection, std::uint64_t enough_bytes);
  void submit(std::vector<Write> writes);

  HistoryFolder folder_;  // used on the disk's thread
  runtime::Scheduler& worker_;
  runtime::Scheduler& disk_;
  std::map<history::RunId, Stored> stored_;
  std::uint32_t calls_until_retry_ = 0;
  bool is_busy_ = false;
};

}  // namespace warren::inspect
