#include "broker/peers/grpc/snapshot_sender.h"

#include <future>
#include <utility>

#include "broker/peers/raft_codec.h"
#include "broker/runtime/log.h"
#include "proto/raft.grpc.pb.h"
#include "raft/configuration.h"
#include "storage/integrity/damage_reports.h"
#include "storage/snapshot_store.h"

namespace warren::peers {

namespace {

// Small enough that a message to a client rarely waits behind a part.
constexpr std::size_t part_bytes = 256u << 10;
// A stream that starts within this time after the previous one carries little data.
constexpr std::chrono::seconds chase{3};
// Consecutive refusals. A follower that is writing its own snapshot refuses briefly.
constexpr int most_refusals = 30;
// A stream waits for the repair of an entry, because the next one would start from the beginning.
constexpr Milliseconds repair_poll_period{50};
constexpr int most_repair_polls = 60;
constexpr int most_settled_in_part = 32'768;  // numbers
constexpr int most_missing_reported = 256;

// A part of the state is sent as one chunk: the key's length, the key, then the data.
std::string encode_chunk(const storage::SnapshotPart& part) {
  std::string chunk;
  chunk.push_back(static_cast<char>(part.key.size()));
  chunk += part.key;
  chunk += part.octets;
  return chunk;
}

// Returns false if a write failed.
bool write_state(storage::SnapshotReader& reader,
                 const std::function<bool(proto::SnapshotPart)>& write) {
  bool good = true;
  for (auto parts = reader.next_parts(part_bytes); good && !parts.empty();
       parts = reader.next_parts(part_bytes)) {
    proto::SnapshotPart message;
    for (const auto& part : parts)
      message.add_chunks(encode_chunk(part));
    good = write(std::move(message));
  }
  return good && reader.error().empty();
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
  // No senders are added once stopping_ is set.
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

void SnapshotSender::note_progress(Sender& sender) {
  std::lock_guard lock(mutex_);
  sender.progress = std::chrono::steady_clock::now();
}

void SnapshotSender::wait_until(SnapshotPace::Time time) {
  if (time <= std::chrono::steady_clock::now()) return;
  std::unique_lock lock(mutex_);
  wake_.wait_until(lock, time, [this] { return stopping_; });
}

// Builds the fields that every part carries.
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
  head.set_lists_settled(true);
  return head;
}

// A reactor that has stopped does not answer.
std::optional<storage::IndexRuns> SnapshotSender::list(const Job& job, EntryList which) {
  const auto answer = std::make_shared<std::promise<std::optional<storage::IndexRuns>>>();
  auto listed = answer->get_future();
  job.list_entries(which, [answer](auto runs) { answer->set_value(std::move(runs)); });
  while (listed.wait_for(repair_poll_period) != std::future_status::ready)
    if (const std::lock_guard lock(mutex_); stopping_) return std::nullopt;
  return listed.get();
}

// Without this check, each attempt would send everything before that entry again.
bool SnapshotSender::is_still_unreadable(Sender& sender, const Job& job) {
  const auto known = sender.unreadable.find(job.group);
  if (known == sender.unreadable.end()) return false;
  const auto reader = storage::SnapshotReader::open(database_, raft::GroupId(job.group.value));
  if (reader && !reader->entry(known->second)) {
    if (!reader->error().empty()) return true;
    const auto required = list(job, EntryList::required);
    if (!required || storage::first_above(*required, known->second.previous()) == known->second) {
      wait_until(std::chrono::steady_clock::now() + std::chrono::seconds(1));  // listing is costly
      return true;
    }
  }
  sender.unreadable.erase(known);
  return false;
}

// The entries are listed first: a snapshot that is opened afterwards names no others.
std::unique_ptr<storage::SnapshotReader> SnapshotSender::open_reader(Sender& sender,
                                                                     const Job& job) {
  std::optional<storage::IndexRuns> wanted = storage::IndexRuns();
  if (!job.state_only)
    wanted = is_still_unreadable(sender, job) ? std::nullopt : list(job, EntryList::of_snapshot);
  if (!wanted) return nullptr;
  auto reader = storage::SnapshotReader::open(database_, raft::GroupId(job.group.value));
  if (reader) reader->select_entries(*std::move(wanted));
  return reader;
}

bool SnapshotSender::write_entries(Sender& sender, storage::SnapshotReader& reader,
                                   raft::Index after, const Write& write) {
  for (int polls = 0; polls < most_repair_polls;) {
    const std::vector<raft::Entry> entries = reader.next_entries(after, part_bytes);
    if (entries.empty() && reader.damaged_entry() == raft::Index()) return reader.error().empty();
    if (entries.empty()) {
      ++polls;
      note_progress(sender);
      wait_until(std::chrono::steady_clock::now() + repair_poll_period);
      continue;
    }
    polls = 0;
    proto::SnapshotPart message;
    for (const raft::Entry& entry : entries)
      encode(entry, *message.add_live_entries());
    after = entries.back().index;
    if (!write(std::move(message))) return false;
  }
  return false;
}

// An absent entry is settled only if the state does not name it any more.
bool SnapshotSender::write_settled(Sender& sender, const Job& job, const storage::IndexRuns& absent,
                                   const Write& write) {
  if (absent.empty()) return true;
  const auto required = list(job, EntryList::required);
  if (!required) return false;
  if (const auto missing = storage::intersection_of(absent, *required); !missing.empty()) {
    sender.unreadable[job.group] = missing.front().first;
    auto index = storage::first_above(missing, {});
    for (int count = 0; index && count < most_missing_reported; ++count) {
      storage::report_damage(database_,
                             {raft::GroupId(job.group.value), *index, storage::missing_entry});
      index = storage::first_above(missing, *index);
    }
    return false;
  }
  proto::SnapshotPart message;
  for (const storage::IndexRange& run : absent) {
    if (message.settled_size() >= most_settled_in_part && !write(std::exchange(message, {})))
      return false;
    message.add_settled(run.first.value);
    message.add_settled(run.last.value);
  }
  return write(std::move(message));
}

std::optional<raft::Index> SnapshotSender::stream(Sender& sender, const Job& job) {
  const Calls::Way way = way_(NodeId(job.to.node));
  const auto reader = way.channel ? open_reader(sender, job) : nullptr;
  if (!reader) return std::nullopt;
  const raft::SnapshotMeta& meta = reader->meta();
  // While publishers are active, a follower would never catch up if all entries were sent again.
  Installed& installed = sender.installed[{job.group, job.to}];
  const raft::Index has = job.state_only      ? meta.index
                          : job.may_leave_out ? installed.index
                                              : raft::Index();
  runtime::log_info(
      "group {}: sending the snapshot at log entry {} to {}, without entries up to {}",
      job.group.value, meta.index.value, job.to_name, has.value);

  grpc::ClientContext context;
  if (!begin(sender, context, way.metadata)) return std::nullopt;
  proto::SnapshotResult result;
  const auto stub = proto::Raft::NewStub(way.channel);
  auto writer = stub->InstallSnapshot(&context, &result);
  // Do not throttle what clients published in the meantime, or the follower would never catch up.
  const bool chases = std::chrono::steady_clock::now() - installed.at < chase;
  SnapshotPace pace;
  // The leaders of the other groups make up for their growth.
  std::vector<raft::GroupId> groups;
  for (const auto& [replica, ignored] : sender.installed)
    if (groups.empty() || groups.back().value != replica.first.value)
      groups.emplace_back(replica.first.value);
  const proto::SnapshotPart head = head_of(job, meta, has);
  auto write = [&](proto::SnapshotPart part) {
    part.MergeFrom(head);
    const bool unpaced =
        chases || pace.covers_growth(part.ByteSizeLong(), reader->retained_bytes(groups));
    const bool awaited = !unpaced && awaited_();
    part.set_unpaced(unpaced);
    part.set_awaited(awaited);
    const bool taken = writer->Write(part);
    note_progress(sender);
    if (!unpaced)
      wait_until(pace.next(part.ByteSizeLong(), awaited, std::chrono::steady_clock::now()));
    return taken;
  };
  const bool good = write_state(*reader, write) && write_entries(sender, *reader, has, write) &&
                    write_settled(sender, job, reader->absent_entries(), write);
  if (reader->damaged_entry() != raft::Index())
    sender.unreadable[job.group] = reader->damaged_entry();
  if (!reader->error().empty()) {
    runtime::log_error("group {}: cannot read the snapshot to send: {}. Check this node's disk",
                       job.group.value, reader->error());
    context.TryCancel();
  }
  proto::SnapshotPart last;
  last.set_last(true);
  if (good) write(std::move(last));
  writer->WritesDone();
  auto status = writer->Finish();
  std::lock_guard lock(mutex_);
  sender.context = nullptr;
  if (!status.ok()) return std::nullopt;  // ignore `good`: writes also fail after a refusal
  if (!result.installed()) {
    // The follower may have fewer entries than recorded, because a disk can lose its tail.
    if (++installed.refusals >= most_refusals) installed = {};
    return std::nullopt;
  }
  installed = {meta.index, 0, std::chrono::steady_clock::now()};
  return meta.index;
}

}  // namespace warren::peers
