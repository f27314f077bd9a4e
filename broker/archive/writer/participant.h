// Participant: answers the coordinator's queries on one node, and remembers what they say of the
// archive. Lives on the catalog's reactor, but status() may be called from any thread.
#pragma once

#include <deque>
#include <list>
#include <mutex>

#include "broker/archive/archiver.h"
#include "broker/archive/setting.h"
#include "broker/archive/writer/commit_hold.h"
#include "broker/archive/writer/uploader.h"

namespace warren::archive {

class Participant {
 public:
  Participant(const Config& config, const Surroundings& around);

  void start();
  void stop();
  // Frees the log and the uploads of an archive that has stopped.
  void on_no_archive();
  Status status() const;
  proto::ArchiveSummary heard(const Setting& setting) const;

 private:
  void on_survey(const proto::ArchiveSurveyRequest& request,
                 const peers::Respond<SurveyQuery>& respond);
  void on_release(const proto::ReleaseCommitsRequest& request,
                  const peers::Respond<ReleaseQuery>& respond);
  void on_check(const proto::CheckBucketRequest& request,
                const peers::Respond<CheckBucketQuery>& respond);
  CommitHold& hold_of(const cluster::Lane& lane);

  const Surroundings& around_;
  std::deque<CommitHold> holds_;  // each on its lane
  Uploader log_, copies_;
  std::list<BucketClient> checks_;
  bool is_running_ = false;
  Inbox inbox_;
  mutable std::mutex mutex_;  // for the following
  bool keeps_log_ = false;
  proto::ArchiveSurveyRequest news_;
  BootTime news_at_{};
};

}  // namespace warren::archive
