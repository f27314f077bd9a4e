#include "storage/integrity/store_scrub.h"

#include <rocksdb/db.h>

#include <algorithm>
#include <optional>
#include <string>
#include <utility>

#include "storage/integrity/scrub_position.h"

namespace warren::storage {

namespace {

std::string scrub_position_path(const Database& database) {
  return database.directory() + "/warren-scrub";
}

}  // namespace

StoreScrub::Piece StoreScrub::read_piece(Database& database, std::size_t max_bytes) {
  if (!std::exchange(has_begun_, true)) resume(database);
  if (until_measured_bytes_ == 0) measure(database);
  Piece piece{.stored_bytes = stored_bytes_, .was_resumed = is_resumed_};
  if (const auto table = has_verified_tables_ ? std::nullopt : tables_.verify_next(database)) {
    piece.bytes = *table + max_bytes / 4;
  } else {
    has_verified_tables_ = true;
    piece.ends_pass = log_.read_piece(database, max_bytes);
    // A piece ends with a whole entry, which can be larger than the piece.
    piece.bytes = std::max(log_.read_bytes(), max_bytes);
  }
  until_measured_bytes_ -= std::min(until_measured_bytes_, piece.bytes);
  if (!piece.ends_pass) return piece;
  is_resumed_ = has_verified_tables_ = false;
  until_measured_bytes_ = 0;
  write_scrub_position(scrub_position_path(database), std::nullopt);
  return piece;
}

void StoreScrub::save(const Database& database) const {
  write_scrub_position(scrub_position_path(database),
                       has_verified_tables_ ? log_.position() : tables_.position());
}

void StoreScrub::resume(const Database& database) {
  const auto position = read_scrub_position(scrub_position_path(database));
  if (!position) return;
  is_resumed_ = true;
  has_verified_tables_ = position->index != raft::Index();
  if (has_verified_tables_)
    log_.resume(database, *position);
  else
    tables_.resume(*position);
}

// RocksDB visits all files for this, so it is repeated only after a sixteenth of the pass.
void StoreScrub::measure(const Database& database) {
  constexpr std::uint64_t least_interval_bytes = 256u << 20;
  if (!database.db().GetAggregatedIntProperty(rocksdb::DB::Properties::kEstimateLiveDataSize,
                                              &stored_bytes_))
    stored_bytes_ = 0;
  until_measured_bytes_ = std::max(stored_bytes_ / 16, least_interval_bytes);
}

}  // namespace warren::storage
