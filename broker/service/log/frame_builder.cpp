#include "broker/service/log/frame_builder.h"

#include <fmt/format.h>

#include <algorithm>
#include <memory>
#include <utility>

namespace warren::service {

void FrameBuilder::reserve(std::size_t bytes) {
  expected_bytes_ = bytes;
}

bool FrameBuilder::fits(const Piece& piece, const records::Entry& entry) const {
  return piece.entries.bytes() + entry.bytes.size() <= options_.batch_bytes &&
         piece.entries.records() + entry.records <= options_.batch_records;
}

void FrameBuilder::add(const records::Entry& entry, std::uint64_t id,
                       std::optional<std::string_view> filter_value) {
  const bool is_named = !options_.producer.empty();
  if (error_ || (is_named && !pieces_.empty() && id <= pieces_.back().last_id)) return;
  if (entry.data.size() > options_.max_entry_bytes) [[unlikely]] {
    error_ = Error{ReplyCode::content_too_large,
                   fmt::format("message size {} is larger than configured max size {}",
                               entry.data.size(), options_.max_entry_bytes)};
    return;
  }
  if (const Result<void> valid = records::check_entry(entry); !valid) [[unlikely]] {
    error_ = valid.error();
    return;
  }
  if (records::filter_copy_bytes(entry, filter_value) > records::max_unpacked_bytes) [[unlikely]] {
    error_ = Error{ReplyCode::content_too_large,
                   fmt::format("the filter value of a sub-entry batch takes more than {} bytes for "
                               "its {} records: put fewer messages into it",
                               records::max_unpacked_bytes, entry.records)};
    return;
  }
  if (pieces_.empty() || !pieces_.back().entries.has_room(entry, filter_value) ||
      !fits(pieces_.back(), entry)) {
    // Only the first piece reserves: a frame that unpacks to much has many small ones.
    const std::size_t room = std::min(std::exchange(expected_bytes_, 0), options_.batch_bytes);
    pieces_.emplace_back().entries.reserve(std::max(room, entry.bytes.size()));
  }
  Piece& piece = pieces_.back();
  piece.entries.add(entry, filter_value);
  if (is_named) piece.ids.add(id, entry.records);
  piece.last_id = id;
}

Result<BuiltBatches> FrameBuilder::finish(std::uint64_t timestamp_ms, bool follows_undecided) {
  if (!follows_undecided) previous_id_.reset();
  BuiltBatches batches;
  if (!error_)
    for (Piece& piece : pieces_)
      batches.push_back(finish(piece, timestamp_ms));
  pieces_.clear();
  expected_bytes_ = 0;
  if (std::optional<Error> error = std::exchange(error_, std::nullopt))
    return std::unexpected(*std::move(error));
  return batches;
}

BuiltBatch FrameBuilder::finish(Piece& piece, std::uint64_t timestamp_ms) {
  const bool is_named = !options_.producer.empty();
  const std::string sequences = is_named ? piece.ids.finish() : std::string();
  const auto stored = std::make_shared<const records::StoredBatch>(
      piece.entries.finish({.timestamp_ms = timestamp_ms,
                            .producer = options_.producer,
                            .sequences = sequences,
                            .user = options_.user,
                            .may_impersonate = options_.may_impersonate,
                            .previous_id = previous_id_}));
  if (is_named) previous_id_ = std::max(previous_id_.value_or(0), piece.last_id);
  return {{.owner = stored, .body = stored->body, .native = stored->native},
          stored->records,
          stored->is_compressed};
}

}  // namespace warren::service
