// Coordinator: drives one timeline of the archive for one term of the catalog's leader. It takes
// the cuts, has their objects uploaded, writes the records, and prunes. It keeps nothing that the
// newest record lacks. Lives on the catalog's reactor.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "broker/archive/archiver.h"
#include "broker/archive/setting.h"
#include "broker/archive/writer/bucket_client.h"
#include "broker/archive/writer/job_scheduler.h"
#include "broker/archive/writer/pruner.h"
#include "broker/archive/writer/starting_point.h"
#include "broker/runtime/timer.h"

namespace warren::archive {

class Coordinator {
 public:
  struct Parts {
    const Config& config;
    const Surroundings& around;
    Number& last_number;  // in the present term
    Timeline timeline;
    proto::ArchiveSummary heard;  // from the previous coordinator
  };

  Coordinator(Parts parts, Setting setting);

  const Timeline& timeline() const { return with_.timeline; }
  void set_setting(const Setting& setting);
  proto::HurryReply hurry();

 private:
  // The work that is under way, and when it is due again.
  struct Work {
    bool is_running = false;
    BootTime due_at{};

    bool begin(BootTime now) { return now >= due_at && !std::exchange(is_running, true); }
    void end(BootTime next) { *this = {false, next}; }
  };

  BootTime now() const { return inbox_.reactor().now(); }
  std::uint64_t stamp() const;
  void confirm_lead(const Done<void>& done);
  void tick();
  void tick_for_next_cut();
  void note_cut(const Result<Leaders>& leaders);
  void check_claim();
  void on_checked(const Result<void>& claimed);
  void on_loaded(const Result<StartingPoint>& start);
  void check_witnesses(StartingPoint start);
  void announce(proto::ArchiveRecord record);
  void on_foreign_record();
  void continue_from(proto::ArchiveRecord record);
  void halt();
  proto::ArchiveSurveyRequest news();
  void survey();
  void cut(const Leaders& surveyed);
  void on_cut(Cut taken, const Result<Leaders>& leaders);
  void advance();
  void write_record();
  void audit();
  void prune();

  const Parts with_;
  const std::string name_;  // of the timeline
  Setting setting_;
  std::optional<BucketClient> bucket_;  // once the node's settings have allowed to open it
  CutTaker cuts_;
  Problems problems_;
  std::string logged_problem_;
  bool is_claimed_ = false;
  bool lacks_objects_ = false;  // by the last complete audit
  struct {
    Work claim, cut, record, audit, prune{.due_at = never};
    BootTime cut_at{}, recorded_at{};  // when they last succeeded
  } work_;
  std::optional<Progress> progress_;  // once the newest record is loaded
  std::optional<JobScheduler> jobs_;
  std::optional<Pruner> pruner_;
  Inbox inbox_;
  runtime::Timer timer_;
};

}  // namespace warren::archive
