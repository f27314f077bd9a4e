// Progress: what the archive has of each group, and which cuts wait for their objects. It decides
// what to upload next, and which cuts a record may name as moments. Owned by the Coordinator; pure.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <vector>

#include "broker/archive/config.h"
#include "broker/archive/format/names.h"
#include "broker/archive/writer/queries.h"
#include "broker/base/result.h"

namespace warren::archive {

struct Cut {
  std::uint64_t time_ms = 0;
  std::vector<std::uint64_t> positions;  // by group
  std::vector<bool> failed;              // the groups that cannot apply their logs
  std::uint64_t stamp = 0;               // the catalog's time
};

class Progress {
 public:
  // Continues after the newest record, which is empty for a new timeline.
  Progress(const Config& config, proto::ArchiveRecord record);

  void add_cut(const Cut& cut);
  const Cut& newest_cut() const { return newest_; }
  void on_unchanged(std::uint64_t stamp);  // the logs still end at the newest cut

  // The jobs that a group needs, if any. They have a kind, their tasks, and a base's number.
  std::optional<proto::UploadTask> log_task(std::uint32_t group) const;
  std::optional<proto::UploadRequest> state_job(std::uint32_t group) const;
  // Begins a new base with that number if one is due.
  std::optional<proto::UploadRequest> base_job(std::uint32_t group, Number number,
                                               Milliseconds keep);
  // REQUIRES: no other job of its kind has had one of its groups since it began.
  void on_uploaded(const proto::UploadRequest& job, const proto::UploadReply& reply);

  bool has_moments() const { return !waiting_.empty() && is_complete(waiting_.front()); }
  bool has_news() const { return has_news_; }
  // One record is written at a time. If that fails, the next one has its moments again.
  proto::ArchiveRecord begin_record(Milliseconds gap_time);
  void on_recorded(const proto::ArchiveRecord& record);
  void on_record_failed() { has_news_ = true; }
  void on_pruned(std::uint64_t oldest_ms);

  const Positions& recorded() const { return recorded_; }
  const proto::ArchiveRecord& uploaded() const { return record_; }
  const proto::ArchiveSummary& summary() const { return record_.summary(); }
  std::uint32_t copying_groups() const;
  // Fails if uploads may succeed for ever without completing a moment.
  Result<void> check_copies() const;

 private:
  struct WaitingCut {
    std::uint64_t serial = 0, time_ms = 0, stamp = 0, unchanged_until = 0;
    std::vector<std::uint64_t> positions;
  };

  const proto::ArchivedGroup& head(std::size_t group) const;
  proto::ArchivedGroup& head(std::size_t group);
  bool is_complete(const WaitingCut& cut) const;
  bool is_lost(const WaitingCut& cut) const;
  bool is_base_due(const proto::ArchivedGroup& group, Milliseconds keep) const;
  void add_log(Number number, const proto::UploadedEntries& entries);
  void count_shared(Number number, std::uint64_t objects);
  void promote();
  void note_recorded(const proto::ArchiveRecord& record);

  const Config& config_;
  proto::ArchiveRecord record_;  // without moments
  Positions recorded_;
  Cut newest_;
  std::map<Number, std::uint64_t> recent_shared_;  // the shared objects of the latest jobs
  std::deque<WaitingCut> waiting_;
  std::uint64_t last_serial_ = 0, recording_through_ = 0;
  std::optional<std::uint32_t> lacks_space_;  // a group, since the newest moment
  bool has_news_ = false;
};

}  // namespace warren::archive
