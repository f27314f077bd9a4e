#include "broker/peers/grpc/snapshot_sender.h"

#include <string>
#include <utility>

#include "broker/peers/snapshot_transfer.h"
#include "broker/runtime/log.h"
#include "proto/raft.grpc.pb.h"

namespace warren::peers {

namespace {
constexpr std::size_t slowest_load_bytes_per_us = 5;
}  // namespace

SnapshotSender::SnapshotSender(storage::Database& database, storage::ReadPool& pool,
                               std::function<Calls::Way(NodeId)> way, std::function<bool()> awaited,
                               Milliseconds patience)
    : database_(database),
      pool_(pool),
      way_(std::move(way)),
      awaited_(std::move(awaited)),
      patience_(patience) {}

SnapshotSender::~SnapshotSender() {
  stop();
}

void SnapshotSender::stop() {
  {
    std::lock_guard lock(mutex_);
    stopping_ = true;
    for (auto& [node, sender] : senders_)
      if (sender->context) sender->context->TryCancel();
    wake_.notify_all();
  }
  // No senders are added once stopping_ is set.
  for (auto& [node, sender] : senders_)
    sender->thread.join();
  watcher_.join();
}

void SnapshotSender::send(SnapshotJob job) {
  std::unique_lock lock(mutex_);
  if (stopping_) return;
  if (!watcher_) watcher_ = storage::Thread::start([this] { watch(); });
  auto& sender = senders_[NodeId(job.to.node)];
  if (!sender) sender = std::make_unique<Sender>();
  if (watcher_ && !sender->thread)
    sender->thread = storage::Thread::start([this, &s = *sender] { run(s); });
  if (!sender->thread) {
    if (!std::exchange(sender->has_warned, true))
      runtime::log_warning(
          "cannot start a thread to send a snapshot to {}. It will be retried; raise this node's "
          "limit of processes",
          job.to_name);
    lock.unlock();
    return job.sent(raft::Index(), false);
  }
  sender->node_name = job.to_name;
  sender->jobs.push_back(std::move(job));
  wake_.notify_all();
}

void SnapshotSender::run(Sender& sender) {
  std::unique_lock lock(mutex_);
  while (true) {
    wake_.wait(lock, [&] { return stopping_ || !sender.jobs.empty(); });
    if (stopping_) return;
    Job job = std::move(sender.jobs.front());
    sender.jobs.pop_front();
    lock.unlock();
    auto index = stream(sender, job);
    job.sent(index.value_or(raft::Index()), index.has_value());
    lock.lock();
  }
}

void SnapshotSender::watch() {
  std::unique_lock lock(mutex_);
  while (!stopping_) {
    const auto now = std::chrono::steady_clock::now();
    for (auto& [node, sender] : senders_) {
      if (!sender->context || now - sender->progress < patience_) continue;
      runtime::log_warning(
          "cancelled the snapshot transfer to {}, which has stopped accepting data. It will be "
          "retried; check that node's disk and network",
          sender->node_name);
      sender->context->TryCancel();
    }
    wake_.wait_for(lock, patience_ / 4);
  }
}

bool SnapshotSender::begin(Sender& sender, grpc::ClientContext& context, const Metadata& metadata) {
  for (const auto& [key, value] : metadata)
    context.AddMetadata(key, value);
  std::lock_guard lock(mutex_);
  if (stopping_) return false;
  sender.context = &context;
  sender.progress = std::chrono::steady_clock::now();
  return true;
}

void SnapshotSender::note_progress(Sender& sender, std::chrono::microseconds extra_time) {
  std::lock_guard lock(mutex_);
  sender.progress = std::chrono::steady_clock::now() + extra_time;
}

// The follower is not to blame for a pause of this node.
bool SnapshotSender::pause(Sender& sender, Milliseconds time) {
  note_progress(sender);
  std::unique_lock lock(mutex_);
  return !wake_.wait_for(lock, time, [this] { return stopping_; });
}

std::optional<raft::Index> SnapshotSender::stream(Sender& sender, const Job& job) {
  const Calls::Way way = way_(NodeId(job.to.node));
  if (!way.channel) return std::nullopt;
  SnapshotTransfer transfer(database_, pool_, job,
                            [&](Milliseconds time) { return pause(sender, time); });
  grpc::ClientContext context;
  if (!transfer.prepare() || !begin(sender, context, way.metadata)) return std::nullopt;
  proto::SnapshotResult result;
  const auto stub = proto::Raft::NewStub(way.channel);
  const auto writer = stub->InstallSnapshot(&context, &result);
  std::size_t state_bytes = 0;
  const auto index = transfer.run([&](proto::SnapshotPart part) {
    part.set_awaited(!part.unpaced() && awaited_());
    for (const std::string& chunk : part.chunks())
      state_bytes += chunk.size();
    const bool taken = writer->Write(part);
    note_progress(sender, std::chrono::microseconds(
                              part.last() ? state_bytes / slowest_load_bytes_per_us : 0));
    return taken;
  });
  writer->WritesDone();
  const grpc::Status status = writer->Finish();
  std::lock_guard lock(mutex_);
  sender.context = nullptr;
  return status.ok() && result.installed() ? index : std::nullopt;
}

}  // namespace warren::peers
