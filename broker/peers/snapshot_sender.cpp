#include "broker/peers/snapshot_sender.h"

#include <utility>

#include "broker/peers/raft_codec.h"
#include "broker/runtime/log.h"
#include "proto/raft.grpc.pb.h"
#include "raft/configuration.h"
#include "storage/snapshot_store.h"

namespace warren::peers {

namespace {

// Small enough that a message to a client seldom waits behind one.
constexpr std::size_t part_bytes = 256u << 10;
// After the end of a stream: a further one brings little.
constexpr std::chrono::seconds chase{3};
// In a row; one that writes a snapshot of its own refuses for a moment.
constexpr int most_refusals = 30;

// A part of the state travels as one chunk: its key's length, its key, its octets.
std::string encode_chunk(const storage::SnapshotPart& part) {
  std::string chunk;
  chunk.push_back(static_cast<char>(part.key.size()));
  chunk += part.key;
  chunk += part.octets;
  return chunk;
}

}  // namespace

SnapshotSender::SnapshotSender(storage::Database& database, std::function<Calls::Way(NodeId)> way,
                               std::function<bool()> awaited, Milliseconds patience)
    : database_(database),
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
  // No more senders are made now.
  for (auto& [node, sender] : senders_)
    if (sender->thread.joinable()) sender->thread.join();
  if (watcher_.joinable()) watcher_.join();
}

void SnapshotSender::send(SnapshotJob job) {
  std::lock_guard lock(mutex_);
  if (stopping_) return;
  if (!watcher_.joinable()) watcher_ = std::thread([this] { watch(); });
  auto& sender = senders_[NodeId(job.to.node)];
  if (!sender) {
    sender = std::make_unique<Sender>();
    sender->thread = std::thread([this, &s = *sender] { run(s); });
  }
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
      runtime::log_warning("node {} takes nothing of the snapshot that is sent to it: giving up",
                           node.value);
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

void SnapshotSender::note_progress(Sender& sender) {
  std::lock_guard lock(mutex_);
  sender.progress = std::chrono::steady_clock::now();
}

void SnapshotSender::wait_until(SnapshotPace::Time time) {
  if (time <= std::chrono::steady_clock::now()) return;
  std::unique_lock lock(mutex_);
  wake_.wait_until(lock, time, [this] { return stopping_; });
}

// What each part tells.
proto::SnapshotPart SnapshotSender::head_of(const Job& job, const raft::SnapshotMeta& meta,
                                            raft::Index after) {
  proto::SnapshotPart head;
  head.set_group(job.group.value);
  encode(job.to, *head.mutable_to());
  head.set_term(job.term.value);
  head.set_snapshot_index(meta.index.value);
  head.set_snapshot_term(meta.term.value);
  head.set_configuration(raft::encode_configuration(meta.configuration));
  head.set_after(after.value);
  return head;
}

std::optional<raft::Index> SnapshotSender::stream(Sender& sender, const Job& job) {
  auto reader = storage::SnapshotReader::open(database_, raft::GroupId(job.group.value));
  const Calls::Way way = way_(NodeId(job.to.node));
  if (!reader || !way.channel) return std::nullopt;
  const raft::SnapshotMeta& meta = reader->meta();
  // Beside publishers a follower would never be done if it got all again.
  Installed& installed = sender.installed[{job.group, job.to}];
  const raft::Index has = job.may_leave_out ? installed.index : raft::Index();
  runtime::log_info(
      "group {}: sending the snapshot of entry {} to node {}, without entries up to {}",
      job.group.value, meta.index.value, job.to.node, has.value);

  grpc::ClientContext context;
  if (!begin(sender, context, way.metadata)) return std::nullopt;
  proto::SnapshotResult result;
  const auto stub = proto::Raft::NewStub(way.channel);
  auto writer = stub->InstallSnapshot(&context, &result);
  // What clients sent meanwhile goes as fast as they send it, or the follower would never be done.
  const bool chases = std::chrono::steady_clock::now() - installed.at < chase;
  SnapshotPace pace;
  const proto::SnapshotPart head = head_of(job, meta, has);
  auto write = [&](proto::SnapshotPart part) {
    part.MergeFrom(head);
    const bool awaited = !chases && awaited_();
    part.set_awaited(awaited);
    const bool taken = writer->Write(part);
    note_progress(sender);
    wait_until(pace.next(part.ByteSizeLong(), awaited, std::chrono::steady_clock::now()));
    return taken;
  };
  bool good = true;
  for (auto parts = reader->next_parts(part_bytes); good && !parts.empty();
       parts = reader->next_parts(part_bytes)) {
    proto::SnapshotPart message;
    for (const auto& part : parts)
      message.add_chunks(encode_chunk(part));
    good = write(std::move(message));
  }
  raft::Index after = has;
  for (auto entries = reader->next_entries(after, part_bytes); good && !entries.empty();
       entries = reader->next_entries(after, part_bytes)) {
    proto::SnapshotPart message;
    for (const raft::Entry& entry : entries)
      encode(entry, *message.add_live_entries());
    after = entries.back().index;
    good = write(std::move(message));
  }
  if (!reader->error().empty()) {
    runtime::log_error("group {}: cannot read the snapshot to send: {}", job.group.value,
                       reader->error());
    context.TryCancel();
    good = false;
  }
  proto::SnapshotPart last;
  last.set_last(true);
  if (good) write(std::move(last));
  writer->WritesDone();
  auto status = writer->Finish();
  std::lock_guard lock(mutex_);
  sender.context = nullptr;
  if (!status.ok()) return std::nullopt;  // whatever the writes say: they fail after a refusal too
  if (!result.installed()) {
    // It may have less than was thought: a disk can lose its tail.
    if (++installed.refusals >= most_refusals) installed = {};
    return std::nullopt;
  }
  installed = {meta.index, 0, std::chrono::steady_clock::now()};
  return meta.index;
}

}  // namespace warren::peers
