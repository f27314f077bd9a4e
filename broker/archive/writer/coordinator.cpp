#include "broker/archive/writer/coordinator.h"

#include <algorithm>
#include <utility>

#include "broker/archive/format/objects.h"
#include "broker/archive/writer/audit.h"
#include "broker/archive/writer/claims.h"
#include "broker/archive/writer/witnesses.h"
#include "broker/catalog/failed_groups.h"
#include "broker/cluster/lane/lanes.h"
#include "broker/runtime/log.h"

namespace warren::archive {

namespace {

constexpr Milliseconds spoilt_cut_delay{50}, failure_delay{1000};
constexpr Milliseconds shortest_prune_period{2000}, longest_prune_period = std::chrono::hours(6);
constexpr Milliseconds first_prune_delay{60'000};
// Audits then need at most one request in two seconds, however large the archive is.
constexpr Milliseconds rest_per_audited_object{2};

std::uint64_t saturating_difference(std::uint64_t from, std::uint64_t taken) {
  return from - std::min(from, taken);
}

std::vector<std::uint64_t> positions_of(const Leaders& leaders) {
  std::vector<std::uint64_t> positions;
  for (const Leader& leader : leaders)
    positions.push_back(leader.index);
  return positions;
}

std::size_t group_count(const catalog::Snapshot& catalog) {
  std::size_t count = 0;
  catalog.for_each_group([&count](const auto&) { ++count; });
  return count;
}

Milliseconds prune_period(const Setting& setting) {
  return std::clamp(setting.keep / 24, shortest_prune_period, longest_prune_period);
}

}  // namespace

Coordinator::Coordinator(Parts parts, Setting setting)
    : with_(std::move(parts)),
      name_(with_.timeline.name()),
      setting_(std::move(setting)),
      cuts_(with_.config, with_.around.lanes.of(catalog_group_id).reactor(), with_.around.wire),
      inbox_(with_.around.lanes.of(catalog_group_id).reactor()),
      timer_(inbox_.reactor()) {
  tick();
}

// A shorter retention must not wait for the pruning that the longer one has scheduled.
void Coordinator::set_setting(const Setting& setting) {
  setting_ = setting;
  if (work_.prune.due_at != never)
    work_.prune.due_at = std::min<BootTime>(work_.prune.due_at, now() + prune_period(setting_));
}

proto::HurryReply Coordinator::hurry() {
  proto::HurryReply reply;
  reply.set_now(stamp());
  if (progress_ && is_claimed_) reply.set_archived_until(progress_->summary().unchanged_until());
  reply.set_lacks_objects(lacks_objects_ || setting_.unverified_ms != 0);
  tick();
  return reply;
}

std::uint64_t Coordinator::stamp() const {
  const Stamp wall(inbox_.reactor().wall_ms());
  const auto* group = with_.around.lanes.of(catalog_group_id).groups().find(catalog_group_id);
  return group->own_wall_offset({.boot = now(), .wall = wall}).to_group(wall).value;
}

// This object may outlive its term for a moment.
void Coordinator::confirm_lead(const Done<void>& done) {
  raft_group::GroupSet& groups = with_.around.lanes.of(catalog_group_id).wake().groups();
  groups.confirm_lead(catalog_group_id, inbox_.to([this, &groups, done](bool leads) {
    if (leads && groups.status(catalog_group_id)->term.value == with_.last_number >> counter_bits)
      return done({});
    done(fail(ReplyCode::internal_error, "the metadata leader has no quorum"));
  }));
}

void Coordinator::tick() {
  timer_.start(setting_.interval, [this] { tick(); });
  if (work_.claim.begin(now())) check_claim();
  if (work_.cut.begin(now())) survey();
  if (!progress_ || !is_claimed_) return;
  jobs_->allow_retries();
  advance();
  if (progress_->has_news() && now() - work_.recorded_at >= 2 * setting_.interval) write_record();
  if (work_.audit.is_running || work_.prune.is_running) return;
  // With a long interval, both may be due at every tick.
  const bool prunes = work_.prune.due_at < work_.audit.due_at;
  if ((prunes ? work_.prune : work_.audit).begin(now())) prunes ? prune() : audit();
}

void Coordinator::tick_for_next_cut() {
  if (const BootTime wait = cuts_.next_cut_at() - now(); wait < setting_.interval)
    timer_.start(std::max<BootTime>(wait, spoilt_cut_delay), [this] { tick(); });
}

// A long interval must not delay the next attempt.
void Coordinator::note_cut(const Result<Leaders>& leaders) {
  problems_.note("cut", leaders ? Result<void>() : std::unexpected(leaders.error()), now());
  work_.cut.end(now());
  if (!leaders && setting_.interval > failure_delay)
    timer_.start(failure_delay, [this] { tick(); });
}

void Coordinator::check_claim() {
  if (!bucket_) {
    const auto opened = with_.around.open_bucket(setting_.url);
    if (!opened) return on_checked(std::unexpected(opened.error()));
    bucket_.emplace(inbox_.reactor(), *opened);
  }
  renew_claim(*bucket_, with_.timeline, with_.around.node_status.catalog()->layout().former_ids,
              [this](const Result<Timelines>& others) {
                if (!others) return on_checked(std::unexpected(others.error()));
                load_start(*bucket_, with_.timeline, *others,
                           std::bind_front(&Coordinator::on_loaded, this));
              });
}

void Coordinator::on_checked(const Result<void>& claimed) {
  problems_.note("claim", claimed, now());
  is_claimed_ = claimed.has_value();
  work_.claim.end(now() + (claimed ? with_.config.claim_period : failure_delay));
}

// Each check of the claim reads the newest record, because a clone may write beside this cluster.
void Coordinator::on_loaded(const Result<StartingPoint>& start) {
  if (!start) return on_checked(std::unexpected(start.error()));
  if (start->number > with_.last_number) return on_foreign_record();
  if (progress_) return on_checked({});
  check_witnesses(*start);
}

void Coordinator::check_witnesses(StartingPoint start) {
  if (start.witnesses.empty()) {
    const bool has_announced = start.number >= announcement_number(with_.last_number);
    return has_announced ? continue_from(std::move(start.record))
                         : announce(std::move(start.record));
  }
  const Witnesses witnesses = std::move(start.witnesses.back());
  start.witnesses.pop_back();
  find_rollback(with_.around, witnesses, inbox_, [this, start](const Result<bool>& is_rolled_back) {
    if (!is_rolled_back) return on_checked(std::unexpected(is_rolled_back.error()));
    *is_rolled_back ? on_foreign_record() : check_witnesses(start);
  });
}

// The records are checked again after this write. Of two clusters that continue from one record at
// once, at least one thus sees the other's witnesses before it uploads anything.
void Coordinator::announce(proto::ArchiveRecord record) {
  record.clear_moments();
  const auto on_surveyed = [this, record](const Result<Leaders>& leaders) mutable {
    if (!leaders) return on_checked(std::unexpected(leaders.error()));
    *record.mutable_witnesses() = cuts_.witnesses();
    const std::string name =
        RecordName{announcement_number(with_.last_number), 0, stamp()}.in(name_);
    bucket_->put(name, Payload(record.SerializeAsString()).seal(name),
                 [this](const Result<void>& put) { put ? check_claim() : on_checked(put); });
  };
  // Only the catalog's voters are needed, so another group without a quorum does not delay this.
  cuts_.survey(news(), {voter_disks_of(*with_.around.node_status.catalog()).front()}, on_surveyed);
}

// Unless a successor has written it, that record is from a future that this cluster has lost.
void Coordinator::on_foreign_record() {
  confirm_lead([this](const Result<void>& leads) {
    work_.claim.end(now() + failure_delay);
    if (leads) halt();
  });
}

void Coordinator::continue_from(proto::ArchiveRecord record) {
  on_checked({});
  proto::ArchiveSummary& summary = *record.mutable_summary();
  if (with_.heard.newest_time() == summary.newest_time())
    summary.set_unchanged_until(std::max(summary.unchanged_until(), with_.heard.unchanged_until()));
  progress_.emplace(with_.config, std::move(record));
  jobs_.emplace(JobScheduler::Parts{with_.around, setting_, name_, *progress_, problems_,
                                    with_.last_number, [this] { advance(); }});
  tick();
}

void Coordinator::halt() {
  const auto catalog = with_.around.node_status.catalog();
  auto stored = setting_of(*catalog);
  is_claimed_ = false;
  work_.claim.due_at = now() + with_.config.claim_period;
  if (!stored || stored->started_ms != setting_.started_ms || !stored->halted.empty()) return;
  stored->halted =
      "the archive has changes that this cluster lacks, so the cluster's disks were restored or "
      "cloned. If this is the only such cluster, run 'warrenctl start_archive' again; the earlier "
      "moments are kept. A clone needs another URL";
  runtime::log_error("the archive is halted: {}", stored->halted);
  with_.around.define(change_setting(*catalog, *stored), [](const auto&) {});
}

proto::ArchiveSurveyRequest Coordinator::news() {
  proto::ArchiveSurveyRequest request;
  request.set_number(++with_.last_number);
  request.set_started_ms(setting_.started_ms);
  *request.mutable_summary() = progress_ ? progress_->summary() : with_.heard;
  if (progress_) *request.mutable_recorded() = progress_->recorded();
  if (progress_) request.set_copying_groups(progress_->copying_groups());
  request.set_lag_ms(request.summary().newest_time() != 0
                         ? saturating_difference(stamp(), request.summary().unchanged_until())
                         : saturating_difference(inbox_.reactor().wall_ms(), setting_.started_ms));
  if (progress_) problems_.note("copy", progress_->check_copies(), now());
  request.set_problem(problems_.shown(now()));
  const bool was_failing = !std::exchange(logged_problem_, request.problem()).empty();
  if (!was_failing && !request.problem().empty())
    runtime::log_warning("the archive is failing: {}", request.problem());
  if (was_failing && request.problem().empty()) runtime::log_info("the archive works again");
  return request;
}

void Coordinator::survey() {
  const auto on_surveyed = [this, asked_at = stamp()](const Result<Leaders>& leaders) {
    if (leaders && progress_) {
      const bool is_idle = positions_of(*leaders) == progress_->newest_cut().positions;
      if (is_idle) progress_->on_unchanged(asked_at);
      if (!is_idle || now() - work_.cut_at >= with_.config.idle_cut_period) {
        if (now() >= cuts_.next_cut_at()) return cut(*leaders);
        work_.cut.end(now());
        return tick_for_next_cut();
      }
    }
    note_cut(leaders);
  };
  cuts_.survey(news(), voter_disks_of(*with_.around.node_status.catalog()), on_surveyed);
}

void Coordinator::cut(const Leaders& surveyed) {
  proto::ReleaseCommitsRequest request;
  request.set_number(++with_.last_number);
  *request.mutable_recorded() = progress_->recorded();
  const Cut begun{.time_ms = inbox_.reactor().wall_ms(), .stamp = stamp()};
  cuts_.cut(request, surveyed, std::bind_front(&Coordinator::on_cut, this, begun));
}

// This node has applied the catalog's position, because it has confirmed it as its leader. A group
// that the catalog has gained meanwhile may have existed at the cut.
void Coordinator::on_cut(Cut taken, const Result<Leaders>& leaders) {
  note_cut(leaders);
  if (!leaders && leaders.error().code == CutTaker::diverged) return halt();
  if (!leaders && leaders.error().code == CutTaker::too_slow) tick_for_next_cut();
  const auto catalog = with_.around.node_status.catalog();
  if (!leaders || leaders->front().term != with_.last_number >> counter_bits ||
      leaders->size() != group_count(*catalog))
    return;
  taken.positions = positions_of(*leaders);
  for (GroupId group(0); group.value < leaders->size(); ++group)
    taken.failed.push_back(catalog::has_failure_mark(catalog->parameters(), group));
  work_.cut_at = now();
  progress_->add_cut(taken);
  jobs_->set_leaders(*leaders);
  advance();
}

void Coordinator::advance() {
  if (!is_claimed_) return;
  jobs_->start_jobs();
  if (progress_->has_moments()) write_record();
}

void Coordinator::write_record() {
  if (!work_.record.begin(now())) return;
  const auto record =
      std::make_shared<proto::ArchiveRecord>(progress_->begin_record(setting_.gap_time()));
  const auto catalog = with_.around.node_status.catalog();
  record->set_level(catalog->level().value);
  record->set_cluster_name(catalog->cluster_name());
  record->set_open_number(jobs_->open_number());
  *record->mutable_witnesses() = cuts_.witnesses();
  const std::uint64_t first_ms = record->moments().empty() ? 0 : record->moments(0).time();
  const std::string name = RecordName{++with_.last_number, first_ms, stamp()}.in(name_);
  const auto on_written = [this, record](const Result<void>& written) {
    problems_.note("record", written, now());
    work_.record.end(written ? now() : now() + failure_delay);
    if (!written) return progress_->on_record_failed();
    progress_->on_recorded(*record);
    work_.recorded_at = now();
    if (work_.prune.due_at == never)
      work_.prune.due_at = now() + std::min(first_prune_delay, prune_period(setting_));
    cuts_.survey(news(), {}, [](const auto&) {});
    advance();
  };
  bucket_->put(name, Payload(record->SerializeAsString()).seal(name), on_written);
}

void Coordinator::audit() {
  const auto on_audited = [this](const Result<void>& result, std::uint64_t listed) {
    problems_.note("audit", result, now());
    if (!result && result.error().code != objects_deleted)
      return work_.audit.end(now() + failure_delay);
    lacks_objects_ = !result;
    const Milliseconds rest = rest_per_audited_object * static_cast<std::int64_t>(listed);
    work_.audit.end(now() + std::max(rest, result ? with_.config.claim_period : failure_delay));
  };
  audit_objects(*bucket_, name_, progress_->uploaded(), on_audited);
}

void Coordinator::prune() {
  const auto keep = static_cast<std::uint64_t>(setting_.keep.count());
  const auto on_pruned = [this](Result<void> pruned) {
    if (!pruned) pruned.error().text.insert(0, "old objects cannot be deleted: ");
    problems_.note("prune", pruned, now());
    const Milliseconds period = prune_period(setting_);
    work_.prune.end(now() + (pruned ? period : std::min(period, first_prune_delay)));
    pruner_.reset();
  };
  pruner_.emplace(inbox_.reactor(), bucket_->bucket(),
                  Pruner::Order{name_, saturating_difference(inbox_.reactor().wall_ms(), keep),
                                saturating_difference(stamp(), keep),
                                std::bind_front(&Coordinator::confirm_lead, this),
                                std::bind_front(&Progress::on_pruned, &*progress_), on_pruned});
}

}  // namespace warren::archive
