// Uploader: runs the coordinator's jobs on this node, one at a time. A node has one for the log,
// and one for bases and states, so that these delay no moment. Lives on the catalog's reactor.
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "broker/archive/archiver.h"
#include "broker/archive/format/names.h"
#include "broker/archive/writer/bucket_client.h"
#include "broker/archive/writer/queries.h"
#include "broker/archive/writer/replica_reads.h"
#include "broker/peers/handlers.h"
#include "broker/runtime/timer.h"

namespace warren::archive {

proto::UploadReply failed_upload(const std::string& why);

class Uploader {
 public:
  // At most `most_uploads` objects are in memory, also while the bucket hangs.
  Uploader(const Config& config, const Surroundings& around, std::size_t most_uploads);

  void on_request(const proto::UploadRequest& request, peers::Respond<UploadQuery> respond);
  void cancel();

 private:
  struct Job {
    explicit Job(runtime::Scheduler& reactor) : inbox(reactor), retry(reactor) {}

    proto::UploadRequest request;
    std::shared_ptr<bucket::Bucket> bucket;
    std::optional<BucketClient> claims;
    BootTime ends_at{};
    std::deque<proto::UploadTask> tasks;  // each from where it has been read
    bool is_waiting = false;              // for a read, or for the claim
    std::size_t uploads = 0;              // that have not finished
    Payload shared;
    OpenState state;
    std::map<std::uint32_t, proto::UploadedEntries> read;  // by group
    proto::UploadReply reply;
    bool has_failed = false;  // so nothing that it has read counts
    Inbox inbox;
    runtime::Timer retry;
  };

  void begin(const proto::UploadRequest& request);
  void advance();
  void read_next();
  void on_run(Result<ReadRun> run);
  void on_state_opened(Result<OpenState> state);
  void on_parts(Result<Payload> parts);
  void upload(raft::GroupId group, Payload payload);
  void fail_job(const Error& error);
  void finish();

  const Config& config_;
  const Surroundings& around_;
  const std::size_t most_uploads_;
  std::size_t uploads_ = 0;  // also those of earlier jobs
  Number number_ = 0;        // of the newest job
  std::unique_ptr<Job> job_;
  proto::UploadReply result_;  // of the newest job, once that has ended
  peers::Respond<UploadQuery> respond_;
  std::string claimed_timeline_;
  BootTime claimed_until_{};
  Inbox inbox_;
  runtime::Timer timer_;
};

}  // namespace warren::archive
