#include "broker/archive/writer/participant.h"

#include <fmt/format.h>

#include <algorithm>
#include <memory>
#include <utility>

#include "broker/archive/writer/claims.h"
#include "broker/archive/writer/witnesses.h"
#include "broker/base/utc_time.h"
#include "broker/cluster/lane/gather.h"

namespace warren::archive {

namespace {

// A group that the archive does not know yet keeps its log from the start.
void keep_log(cluster::Lane& lane, const Positions* recorded) {
  for (const raft::GroupId id : lane.groups().driver().groups()) {
    std::optional<raft::Index> archived;
    if (recorded != nullptr)
      archived = raft::Index(std::cmp_less(id.value, recorded->size())
                                 ? recorded->Get(static_cast<int>(id.value)).index()
                                 : 0);
    lane.groups().find(GroupId(id.value))->snapshots().on_archived(archived);
  }
}

}  // namespace

Participant::Participant(const Config& config, const Surroundings& around)
    : around_(around),
      log_(config, around, config.log_uploads),
      copies_(config, around, config.copy_uploads),
      inbox_(around.lanes.of(catalog_group_id).reactor()) {
  for (std::size_t lane = 0; lane < around.lanes.size(); ++lane)
    holds_.emplace_back(config, around.lanes.at(lane));
  // Nobody repeats this query, so it must be able to wait for the reactor of a starting node.
  around.wire.answers().on<CheckBucketQuery>(
      inbox_.to(std::bind_front(&Participant::on_check, this)));
}

CommitHold& Participant::hold_of(const cluster::Lane& lane) {
  std::size_t index = 0;
  while (&around_.lanes.at(index) != &lane)
    ++index;
  return holds_[index];
}

// A hold and its release go straight to the lanes.
void Participant::start() {
  is_running_ = true;
  peers::Handlers& answers = around_.wire.answers();
  answers.on<SurveyQuery>(std::bind_front(&Participant::on_survey, this));
  answers.on<HoldQuery>([this](const auto& request, const auto& respond) {
    around_.lanes.for_each(
        [this, request](cluster::Lane& lane, cluster::EventSink&) {
          hold_of(lane).hold(request.number(), Milliseconds(request.limit_ms()));
        },
        [respond] { respond({}); });
  });
  answers.on<ReleaseQuery>(std::bind_front(&Participant::on_release, this));
  answers.on<UploadQuery>(inbox_.to([this](const auto& request, const auto& respond) {
    if (!is_running_) return respond(failed_upload("the node is stopping"));
    (request.kind() == proto::UploadRequest::LOG ? log_ : copies_).on_request(request, respond);
  }));
  answers.on<CheckHistoryQuery>(inbox_.to([this](const auto& request, const auto& respond) {
    respond(check_own_history(around_, request.witnesses()));
  }));
}

void Participant::stop() {
  is_running_ = false;
  log_.cancel();
  copies_.cancel();
  around_.lanes.for_each([this](cluster::Lane& lane, auto&) { hold_of(lane).stop(); });
}

void Participant::on_no_archive() {
  log_.cancel();
  copies_.cancel();
  std::unique_lock lock(mutex_);
  if (!std::exchange(keeps_log_, false)) return;
  lock.unlock();
  around_.lanes.for_each([](cluster::Lane& lane, auto&) { keep_log(lane, nullptr); });
}

// A coordinator that has not loaded the archive yet names no positions.
void Participant::on_survey(const proto::ArchiveSurveyRequest& request,
                            const peers::Respond<SurveyQuery>& respond) {
  std::unique_lock lock(mutex_);
  std::shared_ptr<const Positions> recorded;
  if (request.number() > news_.number()) {
    const proto::ArchiveSurveyRequest before = std::exchange(news_, request);
    if (request.recorded().empty() && request.started_ms() == before.started_ms())
      *news_.mutable_recorded() = before.recorded();
    recorded = std::make_shared<const Positions>(news_.recorded());
    news_at_ = inbox_.reactor().now();
    keeps_log_ = true;
  }
  lock.unlock();
  cluster::gather<proto::GroupPosition>(
      around_.lanes,
      [recorded](cluster::Lane& lane) {
        if (recorded) keep_log(lane, recorded.get());
        return led_positions(lane);
      },
      inbox_.to([this, respond](const std::vector<proto::GroupPosition>& led) {
        proto::ArchiveSurveyReply reply;
        reply.mutable_led()->Add(led.begin(), led.end());
        *reply.mutable_witness() = own_witness(around_);
        respond(reply);
      }));
}

void Participant::on_release(const proto::ReleaseCommitsRequest& request,
                             const peers::Respond<ReleaseQuery>& respond) {
  const auto reply = std::make_shared<proto::ReleaseCommitsReply>();
  const auto left = std::make_shared<std::size_t>(holds_.size());
  const auto on_lane = inbox_.to([=](const proto::ReleaseCommitsReply& of_lane) {
    reply->MergeFrom(of_lane);
    if (--*left == 0) respond(*reply);
  });
  around_.lanes.for_each([this, request, on_lane](cluster::Lane& lane, cluster::EventSink&) {
    hold_of(lane).release(request, on_lane);
  });
}

void Participant::on_check(const proto::CheckBucketRequest& request,
                           const peers::Respond<CheckBucketQuery>& respond) {
  const auto answer = [this, respond](const Result<void>& usable) {
    proto::CheckBucketReply reply;
    if (!usable)
      reply.set_error(around_.node_status.name_of(around_.node_status.self) + ": " +
                      usable.error().text);
    respond(reply);
  };
  const auto bucket = around_.open_bucket(request.url());
  if (!bucket) return answer(std::unexpected(bucket.error()));
  const auto client = checks_.emplace(checks_.end(), inbox_.reactor(), *bucket);
  find_claim(*client, request.timeline(), [this, client, answer](const Result<void>& found) {
    answer(found);
    checks_.erase(client);
  });
}

proto::ArchiveSummary Participant::heard(const Setting& setting) const {
  const std::lock_guard lock(mutex_);
  return news_.started_ms() == setting.started_ms ? news_.summary() : proto::ArchiveSummary();
}

Status Participant::status() const {
  const auto catalog = around_.node_status.catalog();
  const auto setting = catalog ? setting_of(*catalog) : std::nullopt;
  if (!setting) return {};
  Status status{.state = Status::State::starting,
                .url = setting->url,
                .keep_ms = static_cast<std::uint64_t>(setting->keep.count()),
                .interval_ms = static_cast<std::uint64_t>(setting->interval.count())};
  const std::uint64_t wall_ms = inbox_.reactor().wall_ms();
  status.lag_ms = wall_ms - std::min(wall_ms, setting->started_ms);
  bool has_moment = false;
  if (const std::lock_guard lock(mutex_); news_.started_ms() == setting->started_ms) {
    const proto::ArchiveSummary& summary = news_.summary();
    has_moment = summary.newest_time() != 0 && !summary.is_inherited();
    status.oldest_ms = summary.oldest_time();
    status.newest_ms = summary.newest_time();
    status.lag_ms = news_.lag_ms() + (inbox_.reactor().now() - news_at_) / Milliseconds(1);
    status.problem = news_.problem();
    for (const proto::ArchiveGap& gap : summary.gaps())
      status.gaps.push_back({gap.from_time(), gap.to_time()});
    status.written_bytes = summary.bytes();
    status.written_objects = summary.objects();
    status.copying_groups = news_.copying_groups();
  }
  if (has_moment)
    status.state = Milliseconds(status.lag_ms) > setting->gap_time() ? Status::State::behind
                                                                     : Status::State::current;
  if (status.problem.empty() && setting->unverified_ms != 0)
    status.problem = fmt::format(
        "the verification of the moment {} has failed. Run 'warrenctl verify_archive' again, and "
        "put back what it lacks. If you cannot, run 'warrenctl stop_archive' and start it again, "
        "with the same --keep and --interval",
        utc_time_text(static_cast<std::int64_t>(setting->unverified_ms)));
  if (!setting->halted.empty()) {
    status.state = Status::State::halted;
    status.problem = setting->halted;
  }
  return status;
}

}  // namespace warren::archive
