#include "broker/node/backup/node_archive.h"

#include <chrono>
#include <functional>
#include <future>
#include <memory>
#include <utility>

#include "broker/cluster/membership/node_status.h"
#include "broker/service/backend/backend.h"
#include "broker/service/backend/definitions.h"

namespace warren {

namespace {

std::unexpected<Error> archiver_is_absent() {
  return fail(ReplyCode::internal_error, "this node is starting or stopping: ask another node");
}

}  // namespace

NodeArchive::NodeArchive(bucket::OpenBucket open_bucket, cluster::NodeStatus& node_status)
    : open_bucket_(std::move(open_bucket)),
      node_status_(node_status),
      verifier_(open_bucket_, [this](archive::VerifiedMoment moment) {
        if (is_running_) archiver_->on_verified(std::move(moment));
      }) {}

void NodeArchive::start(service::Backend& backend, peers::Wire& wire, DiskId disk,
                        storage::StoreHistory& history) {
  archive::Config config;
  config.on_pause = std::bind_front(&metrics::PauseMeter::on_pause, &pauses_);
  service::Definitions& definitions =
      backend.definitions(backend.lanes().index_of(catalog_group_id));
  archiver_ = std::make_unique<archive::Archiver>(
      std::move(config),
      archive::Surroundings{backend.lanes(), wire, node_status_, disk, history, open_bucket_,
                            std::bind_front(&service::Definitions::define, &definitions)});
  archiver_->start();
  is_running_ = true;
}

void NodeArchive::stop() {
  verifier_.cancel();
  if (!is_running_.exchange(false)) return;
  if (node_status_.serving && archiver_->status().state != archive::Status::State::off) {
    constexpr std::chrono::seconds time_limit{4};  // in case its reactor hangs
    const auto archived = std::make_shared<std::promise<void>>();
    archiver_->await_last_moment([archived] { archived->set_value(); });
    archived->get_future().wait_for(time_limit);
  }
  archiver_->stop();
}

// Without a catalog, the node would report that there is no archive.
Result<archive::Status> NodeArchive::status() const {
  if (!is_running_ || !node_status_.catalog()) return archiver_is_absent();
  return archiver_->status();
}

void NodeArchive::start_archive(archive::StartOrder order, Done<void> done) {
  if (!is_running_ || !node_status_.serving) return done(archiver_is_absent());
  archiver_->start_archive(std::move(order), std::move(done));
}

void NodeArchive::stop_archive(Done<void> done) {
  if (!is_running_ || !node_status_.serving) return done(archiver_is_absent());
  archiver_->stop_archive(std::move(done));
}

}  // namespace warren
