#include "broker/cluster/snapshot_intakes.h"

#include <string>
#include <utility>

#include "broker/peers/raft_codec.h"
#include "broker/runtime/log.h"
#include "raft/configuration.h"

namespace warren::cluster {

namespace {

// As SnapshotSender encodes it.
std::optional<storage::SnapshotPart> decode_chunk(const std::string& chunk) {
  if (chunk.empty()) return std::nullopt;
  const auto length = static_cast<unsigned char>(chunk[0]);
  if (chunk.size() < 1u + length) return std::nullopt;
  return storage::SnapshotPart{chunk.substr(1, length), chunk.substr(1 + length)};
}

}  // namespace

SnapshotIntake::~SnapshotIntake() {
  if (!install_) return;
  install_.reset();
  lane_.groups().find(group_)->cancel_install();
}

bool SnapshotIntake::begin(const proto::SnapshotPart& part) {
  group_ = GroupId(part.group());
  auto configuration = raft::decode_configuration(part.configuration());
  if (!configuration) return false;
  raft_group::Group* group =
      lane_.wake().groups().find_as(group_, peers::decode(part.to()), lane_.reactor().now());
  if (group == nullptr) return false;
  meta_ = {raft::Index(part.snapshot_index()), raft::Term(part.snapshot_term()), *configuration};
  const auto status = lane_.groups().status(group_);
  const raft::Index applied = status ? status->applied : raft::Index();
  // What the stream leaves out must be here.
  if (applied < raft::Index(part.after())) return false;
  if (!group->begin_install(meta_)) return false;
  // Entries that are durable and committed here are this replica's own already.
  install_ = std::make_unique<storage::SnapshotInstall>(log_, raft::GroupId(group_.value), applied);
  return true;
}

void SnapshotIntake::take(proto::SnapshotPart part, std::function<void(bool)> done) {
  if (!install_ && !begin(part)) return done(false);
  for (const std::string& chunk : part.chunks()) {
    auto decoded = decode_chunk(chunk);
    if (!decoded) return done(false);
    install_->put_part(decoded->key, decoded->octets);
  }
  for (proto::RaftEntry& entry : *part.mutable_live_entries())
    install_->put_entry(peers::decode(entry));
  if (!part.last()) return install_->when_room([done = std::move(done)] { done(true); });
  install_->commit(meta_, [this, done = std::move(done)] {
    install_.reset();
    auto restored = lane_.groups().find(group_)->finish_install(meta_, lane_.reactor().now());
    CHECK(restored.has_value(), "group {}: the installed snapshot cannot be read: {}", group_.value,
          restored.error().text);
    runtime::log_info("group {}: installed the snapshot of entry {}", group_.value,
                      meta_.index.value);
    lane_.wake();
    done(true);
  });
}

void SnapshotIntake::pause_until(peers::SnapshotPace::Time time, Taken done) {
  const auto left = std::chrono::ceil<Milliseconds>(time - std::chrono::steady_clock::now());
  if (left <= Milliseconds(0)) return done(true);
  pause_.start(left, [done = std::move(done)] { done(true); });
}

void SnapshotIntakes::take(std::uint64_t stream, proto::SnapshotPart part,
                           SnapshotIntake::Taken done) {
  const std::size_t octets = part.ByteSizeLong();
  octets_ += octets;
  const std::size_t index = lanes_.index_of(GroupId(part.group()));
  std::shared_ptr<SnapshotIntake> intake;
  peers::SnapshotPace::Time next;
  {
    std::lock_guard lock(mutex_);
    auto& slot = intakes_[stream];
    if (!slot) slot = std::make_shared<SnapshotIntake>(lanes_.at(index), *logs_[index]);
    intake = slot;
    next = pace_.next(octets, part.awaited(), std::chrono::steady_clock::now());
  }
  const bool last = part.last();
  intake->lane().reactor().post([this, intake, stream, last, next, part = std::move(part),
                                 done = std::move(done)]() mutable {
    intake->take(std::move(part), [this, &taker = *intake, stream, last, next, done](bool good) {
      if (good && !last) return taker.pause_until(next, done);
      end(stream);
      done(good);
    });
  });
}

void SnapshotIntakes::end(std::uint64_t stream) {
  std::shared_ptr<SnapshotIntake> intake;
  {
    std::lock_guard lock(mutex_);
    auto node = intakes_.extract(stream);
    if (node.empty()) return;
    intake = std::move(node.mapped());
  }
  Lane& lane = intake->lane();
  lane.reactor().post([intake = std::move(intake)]() mutable { intake.reset(); });
}

}  // namespace warren::cluster
