#include "storage/integrity/disk_store_history.h"

#include <rocksdb/db.h>
#include <rocksdb/write_batch.h>

#include <algorithm>
#include <random>
#include <utility>

#include "storage/integrity/checked_scan.h"
#include "storage/keys.h"

namespace warren::storage {

namespace {

constexpr char runs_key[] = "runs";
constexpr char forgotten_key[] = "forgotten";
constexpr char own_key[] = "own";
constexpr std::string_view peer_prefix = "peer";
// A peer that was down for more of this node's restarts than this cannot be compared with it.
constexpr std::size_t kept_runs = 256;

void write(Encoder& out, const StorePosition& position) {
  out.varint(position.run).u64(position.run_id).varint(position.sequence);
}

StorePosition read_position(Decoder& in) {
  return {in.varint(), in.u64(), in.varint()};
}

PeerPosition read_peer(Decoder& in) {
  PeerPosition peer{.disk = in.u64(), .position = read_position(in)};
  if (in.done()) return peer;  // the rest is optional
  peer.active_run = in.varint();
  peer.forked_before = in.varint();
  peer.fork_noticed = in.varint() != 0;
  while (in.ok() && !in.done())
    peer.earlier.push_back(read_position(in));
  return peer;
}

std::uint64_t random_id() {
  std::random_device device;
  return (static_cast<std::uint64_t>(device()) << 32) | device();
}

}  // namespace

std::expected<std::unique_ptr<DiskStoreHistory>, OpenError> DiskStoreHistory::begin_run(
    Database& database, Committer& committer) {
  std::unique_ptr<DiskStoreHistory> history(new DiskStoreHistory(database, committer));
  if (!history->load())
    return std::unexpected(damage(database.directory(), "the record of earlier runs is damaged"));
  std::vector<StorePosition>& runs = history->runs_;
  if (!runs.empty()) runs.back().sequence = database.db().GetLatestSequenceNumber();
  runs.push_back({runs.empty() ? 1 : runs.back().run + 1, random_id(), 0});
  // Both lists together must have no gap.
  if (std::vector<StorePosition>& forgotten = history->forgotten_;
      forgotten.size() + runs.size() > kept_runs) {
    std::vector<StorePosition>& oldest = forgotten.empty() ? runs : forgotten;
    oldest.erase(oldest.begin());
    history->save_runs(forgotten_key, forgotten);
  }
  if (database.loss() == Loss::none)
    history->save_runs(runs_key, runs);
  else
    history->forget_runs(0);
  committer.flush();
  runs.back().sequence = database.synced_sequence();
  return history;
}

bool DiskStoreHistory::load() {
  const std::unique_ptr<rocksdb::Iterator> records(
      database_.db().NewIterator(with_deleted_ranges(), database_.identity()));  // it has none
  for (records->SeekToFirst(); records->Valid(); records->Next()) {
    const std::string_view key = records->key().ToStringView();
    Decoder in(records->value().ToStringView());
    if (key == runs_key || key == forgotten_key) {
      while (in.ok() && !in.done())
        (key == runs_key ? runs_ : forgotten_).push_back(read_position(in));
    } else if (key.starts_with(peer_prefix)) {
      peers_[Decoder(key.substr(peer_prefix.size())).u32()] = read_peer(in);
    } else if (key == own_key) {
      own_ = {in.varint(), in.varint(), in.varint() != 0};
    }
    if (!in.ok()) return false;
  }
  return records->status().ok();
}

void DiskStoreHistory::save_runs(const char* key, const std::vector<StorePosition>& runs) {
  Encoder out;
  for (const StorePosition& run : runs)
    write(out, run);
  put(key, out.take());
}

void DiskStoreHistory::forget_runs(std::uint64_t lost_run) {
  const StorePosition current = runs_.back();
  forgotten_.insert(forgotten_.end(), runs_.begin(), runs_.end());
  save_runs(forgotten_key, forgotten_);
  runs_ = {{first_run_after(std::max(lost_run, current.run)), random_id(), current.sequence}};
  save_runs(runs_key, runs_);
}

// Writes that only record a peer's position do not advance this node's position. Otherwise idle
// nodes would exchange new positions forever.
std::span<const StorePosition> DiskStoreHistory::runs() {
  const std::uint64_t synced = database_.synced_sequence();
  if (synced > runs_.back().sequence + own_writes_) {
    runs_.back().sequence = synced;
    own_writes_ = 0;
  }
  return runs_;
}

std::optional<PeerPosition> DiskStoreHistory::peer(std::uint32_t node) const {
  const auto found = peers_.find(node);
  return found == peers_.end() ? std::nullopt : std::optional(found->second);
}

void DiskStoreHistory::remember(std::uint32_t node, const PeerPosition& peer) {
  peers_[node] = peer;
  ++own_writes_;
  Encoder out;
  write(out.u64(peer.disk), peer.position);
  out.varint(peer.active_run).varint(peer.forked_before).varint(peer.fork_noticed ? 1 : 0);
  for (const StorePosition& run : peer.earlier)
    write(out, run);
  put(Encoder().raw(peer_prefix).u32(node).take(), out.take());
}

void DiskStoreHistory::set_own(const OwnHistory& own) {
  own_ = own;
  Encoder out;
  out.varint(own.active_run).varint(own.forked_before).varint(own.logs_protected ? 1 : 0);
  put(own_key, out.take());
}

void DiskStoreHistory::when_durable(std::function<void()> done) {
  committer_.submit({.fill = [](rocksdb::WriteBatch&) {}, .done = std::move(done)});
}

void DiskStoreHistory::put(std::string key, std::string value) {
  Commit commit;
  commit.bytes = key.size() + value.size();
  commit.urgent = false;
  commit.fill = [family = database_.identity(), key = std::move(key), value = std::move(value)](
                    rocksdb::WriteBatch& batch) { batch.Put(family, key, value); };
  committer_.submit(std::move(commit));
}

}  // namespace warren::storage
