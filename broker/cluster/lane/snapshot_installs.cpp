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

}  // namespace

PendingInstall::PendingInstall(Lane& lane, storage::GroupLog& log, Refusals& refusals)
    : lane_(lane), log_(log), refusals_(refusals), pause_(lane.reactor()) {}

PendingInstall::~PendingInstall() {
  if (!install_) return;
  install_.reset();
  lane_.groups().find(group_)->cancel_install();
}

bool PendingInstall::begin(const proto::SnapshotPart& part) {
  group_ = GroupId(part.group());
  auto configuration = raft::decode_configuration(part.configuration());
  if (!configuration) return false;
  raft_group::Group* group =
      lane_.wake().groups().find_as(group_, peers::decode(part.to()), lane_.reactor().now());
  if (group == nullptr) return false;
  meta_ = {raft::Index(part.snapshot_index()), raft::Term(part.snapshot_term()), *configuration};
  const auto status = lane_.groups().status(group_);
  const raft::Index applied = status ? status->applied : raft::Index();
  // This replica must already have the entries that the stream omits.
  if (applied < raft::Index(part.after())) return false;
  if (!group->begin_install(meta_)) return false;
  // Keep the entries that are already durable and committed on this replica.
  install_ = std::make_unique<storage::SnapshotInstall>(log_, raft::GroupId(group_.value), applied);
  present_ = {{raft::Index(), applied}};
  if (group_ != catalog_group_id && applied < meta_.index)
    needs_ = std::make_unique<SnapshotNeeds>();
  return true;
}

bool PendingInstall::put(proto::SnapshotPart& part) {
  for (const std::string& chunk : part.chunks()) {
    auto decoded = decode_chunk(chunk);
    if (!decoded) return false;
    install_->put_part(decoded->key, decoded->octets);
    if (needs_) needs_->add(*decoded);
  }
  if (needs_ && (part.chunks().empty() || part.last()))
    needed_ = std::exchange(needs_, nullptr)->take(meta_.index);
  for (proto::RaftEntry& entry : *part.mutable_live_entries()) {
    const raft::Index index(entry.index());
    storage::add_run(present_, {index, index});
    install_->put_entry(peers::decode(entry));
  }
  for (int at = 0; at + 1 < part.settled_size(); at += 2)
    storage::add_run(settled_, {raft::Index(part.settled(at)), raft::Index(part.settled(at + 1))});
  return true;
}

// A node of 0.5.0 does not say which entries were settled during the transfer. Its next snapshot
// shows it: settled entries are not named again, but those that damage hides are missing again.
// Another leader's snapshot shows nothing, because its store may have other gaps.
bool PendingInstall::is_complete(const proto::SnapshotPart& last) {
  storage::IndexRuns missing =
      storage::difference_of(storage::difference_of(needed_, present_), settled_);
  if (!last.lists_settled())
    missing = storage::difference_of(missing, {{raft::Index(), may_lack_through(lane_, group_)}});
  const raft::Term term(last.term());
  Refusal& before = refusals_[group_];
  const bool is_retry = before.term == term && !before.missing.empty();
  const bool is_repeated = is_retry && !storage::intersection_of(missing, before.missing).empty();
  if (missing.empty() || (!last.lists_settled() && is_retry && !is_repeated)) {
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

void PendingInstall::take(proto::SnapshotPart part, std::function<void(bool)> done) {
  if ((!install_ && !begin(part)) || !put(part)) return done(false);
  if (!part.last()) return install_->when_room([done = std::move(done)] { done(true); });
  if (!is_complete(part)) return done(false);
  install_->commit(meta_, [this, done = std::move(done)] {
    install_.reset();
    lane_.groups().find(group_)->finish_install(meta_, lane_.reactor().now());
    runtime::log_info("group {}: installed a snapshot from the leader, up to log entry {}",
                      group_.value, meta_.index.value);
    lane_.wake();
    done(true);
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
