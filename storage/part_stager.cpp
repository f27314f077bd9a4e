#include "storage/part_stager.h"

#include <rocksdb/write_batch.h>

#include <utility>

#include "storage/check.h"

namespace warren::storage {

namespace {

// Small enough that a chunk does not hold up the log's next sync.
constexpr std::uint64_t chunk_bytes = 256 << 10;

}  // namespace

PartStager::PartStager(Database& database, Committer& committer, Post post)
    : database_(database), committer_(committer), post_(std::move(post)) {}

void PartStager::put_state(std::string key, std::string value) {
  put({false, std::move(key), std::move(value)});
}

void PartStager::put_log(std::string key, std::string value) {
  put({true, std::move(key), std::move(value)});
}

void PartStager::put(Put put) {
  bytes_ += put.key.size() + put.value.size();
  puts_.push_back(std::move(put));
  if (bytes_ >= chunk_bytes) flush();
}

void PartStager::flush() {
  if (puts_.empty()) return;
  const std::uint64_t bytes = std::exchange(bytes_, 0);
  flight_->bytes += bytes;
  Commit commit;
  commit.bytes = bytes;
  commit.urgent = flight_->bytes >= room_bytes / 2;  // somebody will soon wait for it
  commit.fill = [&database = database_,
                 puts = std::exchange(puts_, {})](rocksdb::WriteBatch& batch) mutable {
    for (const Put& put : puts)
      batch.Put(put.log ? database.log() : database.state(), put.key, put.value);
    puts.clear();  // a part can be large, and writing the batch copies it twice more
  };
  commit.done = [post = post_, flight = flight_, bytes] {
    post([flight, bytes] { flight->land(bytes); });
  };
  committer_.submit(std::move(commit));
}

void PartStager::Flight::land(std::uint64_t landed) {
  bytes -= landed;
  if (then && bytes < room_bytes) std::exchange(then, nullptr)();
}

void PartStager::when_room(std::function<void()> then) {
  STORAGE_CHECK(!flight_->then, "two wait for room");
  if (flight_->bytes < room_bytes) return then();
  flight_->then = std::move(then);
}

}  // namespace warren::storage
