#include "broker/cluster/lane/snapshot_installs.h"

#include <string>
#include <utility>

#include "broker/cluster/lane/needed_entries.h"
#include "broker/peers/raft_codec.h"
#include "broker/runtime/log.h"
#include "raft/configuration.h"

namespace warren::cluster {

namespace {

// Reverses SnapshotSender's encode_chunk().
std::optional<storage::SnapshotPart> decode_chunk(const std::string& chunk) {
  if (chunk.empty()) return std::nullopt;
  const auto length = static_cast<unsigned char>(chunk[0]);
  if (chunk.size() < 1u + length) return std::nullopt;
  return storage::SnapshotPart{chunk.substr(1, length), chunk.substr(1 + length)};
}

storage::IndexRuns settled_of(const proto::SnapshotPart& part) {
  storage::IndexRuns runs;
  for (int at = 0; at + 1 < part.settled_size(); at += 2)
    storage::add_run(runs, {raft::Index(part.settled(at)), raft::Index(part.settled(at + 1))});
  return runs;
}

std::optional<std::uint64_t> cluster_id_of(const proto::SnapshotPart& part) {
  return part.has_cluster_id() ? std::optional(part.cluster_id()) : std::nullopt;
}

}  // namespace

PendingInstall::PendingInstall(Lane& lane, storage::GroupLog& log, Refusals& refusals)
    : lane_(lane), log_(log), refusals_(refusals), pause_(lane.reactor()) {}

PendingInstall::~PendingInstall() {
  if (!install_) return;
  install_.reset();
  lane_.groups().find(group_)->cancel_install();
}

raft_group::Group* PendingInstall::find_group(const proto::SnapshotPart& part) {
  group_ = GroupId(part.group());
  return lane_.wake().groups().find_as(group_, peers::decode(part.to()), lane_.reactor().now());
}

void PendingInstall::stage(proto::SnapshotPart& part, raft::Index applied, raft::Index through) {
  std::vector<raft::Entry> entries;
  for (proto::RaftEntry& entry : *part.mutable_live_entries())
    entries.push_back(peers::decode(entry));
  if (!stager_) stager_.emplace(log_, raft_group::raft_id(group_), cluster_id_of(part));
  stager_->put(applied, entries, through);
}

bool PendingInstall::begin(const proto::SnapshotPart& part) {
  const auto configuration = raft::decode_configuration(part.configuration());
  raft_group::Group* group = configuration ? find_group(part) : nullptr;
  if (group == nullptr) return false;
  meta_ = {raft::Index(part.snapshot_index()), raft::Term(part.snapshot_term()), *configuration};
  applied_ = group->applied();
  // This replica must already have the entries that the stream omits.
  if (!part.has_cluster_id() && applied_ < raft::Index(part.after())) return false;
  if (!group->begin_install(meta_, cluster_id_of(part))) return false;
  install_ =
      std::make_unique<storage::SnapshotInstall>(log_, raft_group::raft_id(group_), applied_);
  present_ = {{raft::Index(), applied_}};
  if (!part.has_cluster_id() && group_ != catalog_group_id && applied_ < meta_.index)
    needs_ = std::make_shared<SnapshotNeeds>(lane_);
  return true;
}

bool PendingInstall::put(proto::SnapshotPart& part) {
  for (const std::string& chunk : part.chunks()) {
    auto decoded = decode_chunk(chunk);
    if (!decoded) return false;
    install_->put_part(decoded->key, decoded->octets);
    if (needs_) needs_->add(*decoded);
  }
  if (part.live_entries().empty()) return true;
  const raft::Index through(part.live_entries().rbegin()->index());
  if (through > meta_.index) return false;
  for (const proto::RaftEntry& entry : part.live_entries())
    storage::add_run(present_, {raft::Index(entry.index()), raft::Index(entry.index())});
  stage(part, applied_, through);
  had_entries_ = log_.staged(raft_group::raft_id(group_)).has_value();
  return true;
}

// A node of 0.5.0 does not say which entries were settled during the transfer. Its next snapshot
// shows it: settled entries are not named again, but those that damage hides are missing again.
// Another leader's snapshot shows nothing, because its store may have other gaps.
bool PendingInstall::is_complete(raft::Term term, storage::IndexRuns missing) {
  Refusal& before = refusals_[group_];
  const bool is_retry = before.term == term && !before.missing.empty();
  const bool is_repeated = is_retry && !storage::intersection_of(missing, before.missing).empty();
  if (missing.empty() || (is_retry && !is_repeated)) {
    refusals_.erase(group_);
    return true;
  }
  if (!is_repeated)
    runtime::log_warning(
        "group {}: refused a snapshot that lacks entry {}, and waits for another one. If none is "
        "installed, check the disk of the group's leader, and transfer the leadership",
        group_.value, missing.front().first.value);
  before = {term, std::move(missing)};
  return false;
}

// The store discards staged entries if the replica starts to abstain during the install.
bool PendingInstall::has_lost_entries() {
  const bool has_entries = log_.staged(raft_group::raft_id(group_)).has_value();
  return std::exchange(had_entries_, has_entries) && !has_entries;
}

void PendingInstall::take(proto::SnapshotPart part, std::function<void(bool)> done) {
  const auto go_on = [done] { done(true); };
  if (part.snapshot_index() == 0 && part.has_cluster_id()) {
    raft_group::Group* group = find_group(part);
    if (group == nullptr ||
        !group->may_stage(raft::Term(part.term()), part.cluster_id(), raft::Index(part.after())))
      return done(false);
    stage(part, group->applied(), raft::Index(part.through()));
    stager_->drop(settled_of(part));
    return stager_->when_room(go_on);
  }
  if ((!install_ && !begin(part)) || has_lost_entries() || !put(part)) return done(false);
  if (!part.live_entries().empty() && !part.last()) return stager_->when_room(go_on);
  if (!part.last()) return install_->when_room(go_on);
  if (needs_) return check_and_commit(raft::Term(part.term()), std::move(done));
  commit(std::move(done));
}

// The stream waits for `done`, so this object outlives the job.
void PendingInstall::check_and_commit(raft::Term term, Taken done) {
  const storage::IndexRuns excused{{raft::Index(), may_lack_through(lane_, group_)}};
  auto check = [this, term, excused, needs = std::exchange(needs_, nullptr),
                done = std::move(done)] {
    auto missing =
        storage::difference_of(needs->take(meta_.index), storage::union_of(present_, excused));
    return [this, term, done, missing = std::move(missing)] {
      if (has_lost_entries() || !is_complete(term, missing)) return done(false);
      commit(done);
    };
  };
  lane_.groups().store().run_in_background(raft_group::raft_id(group_), std::move(check));
}

void PendingInstall::commit(Taken done) {
  raft_group::Group* group = lane_.groups().find(group_);
  const auto loaded = [this, group, done = std::move(done)](auto state) {
    group->finish_install(meta_, std::move(state), lane_.reactor().now());
    runtime::log_info("group {}: installed a snapshot from the leader, up to log entry {}",
                      group_.value, meta_.index.value);
    lane_.wake();
    done(true);
  };
  install_->commit(meta_, [this, group, loaded] {
    install_.reset();
    group->load_install(meta_, loaded);
  });
}

void PendingInstall::pause_until(peers::SnapshotPace::Time time, Taken done) {
  const auto left = std::chrono::ceil<Milliseconds>(time - std::chrono::steady_clock::now());
  if (left <= Milliseconds(0)) return done(true);
  pause_.start(left, [done = std::move(done)] { done(true); });
}

void SnapshotInstalls::take(std::uint64_t stream, proto::SnapshotPart part,
                            PendingInstall::Taken done) {
  const std::size_t bytes = part.ByteSizeLong();
  bytes_ += bytes;
  const std::size_t index = lanes_.index_of(GroupId(part.group()));
  std::shared_ptr<PendingInstall> install;
  peers::SnapshotPace::Time next;
  {
    std::lock_guard lock(mutex_);
    auto& slot = installs_[stream];
    if (!slot)
      slot = std::make_shared<PendingInstall>(lanes_.at(index), *logs_[index], refusals_[index]);
    install = slot;
    if (!part.unpaced()) next = pace_.next(bytes, part.awaited(), std::chrono::steady_clock::now());
  }
  const bool last = part.last();
  install->lane().reactor().post([this, install, stream, last, next, part = std::move(part),
                                  done = std::move(done)]() mutable {
    install->take(std::move(part),
                  [this, &pending = *install, stream, last, next, done](bool good) {
                    if (good && !last) return pending.pause_until(next, done);
                    end(stream);
                    done(good);
                  });
  });
}

void SnapshotInstalls::set_rate(std::uint64_t bytes_per_second) {
  const std::lock_guard lock(mutex_);
  pace_.set_rate(bytes_per_second);
}

void SnapshotInstalls::end(std::uint64_t stream) {
  std::shared_ptr<PendingInstall> install;
  {
    std::lock_guard lock(mutex_);
    auto node = installs_.extract(stream);
    if (node.empty()) return;
    install = std::move(node.mapped());
  }
  Lane& lane = install->lane();
  lane.reactor().post([install = std::move(install)]() mutable { install.reset(); });
}

}  // namespace warren::cluster
