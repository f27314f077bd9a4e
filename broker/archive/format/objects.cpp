#include "broker/archive/format/objects.h"

#include <fmt/format.h>

#include <algorithm>
#include <memory>
#include <utility>

#include "broker/base/codec.h"
#include "storage/integrity/crc32c.h"

namespace warren::archive {

namespace {

constexpr std::string_view object_magic = "WARRENAR";
constexpr std::uint8_t object_version = 1;
constexpr std::size_t trailer_bytes = 4 + 1 + object_magic.size();
// More than the fields of an entry or a part take, and more than a run's end and the trailer.
constexpr std::size_t item_overhead = 32, closing_room = 128;
constexpr std::uint8_t end_of_run = 0xff;  // in the place of an entry's kind

std::uint32_t checksum_with(std::uint32_t checksum, std::string_view bytes) {
  return storage::crc32c_extend(checksum, bytes.data(), bytes.size());
}

ByteWriter writer_for(std::size_t bytes) {
  std::string room;
  room.reserve(bytes + closing_room);
  return ByteWriter(std::move(room));
}

std::string_view data_of(const storage::ReadEntry& read) {
  return read.lender ? read.lent_data : read.entry->bytes();
}

bool is_well_formed(const Run& run) {
  raft::Index previous = run.head.after;
  for (const raft::Entry& entry : run.entries)
    if (entry.index <= std::exchange(previous, entry.index)) return false;
  if (previous > run.head.through) return false;
  if (run.head.exact_from != raft::Index()) return run.head.exact_from >= run.head.through;
  return run.entries.size() == run.head.through.value - run.head.after.value;
}

}  // namespace

Payload::Payload(std::string bytes)
    : bytes_(std::move(bytes)), checksum_(checksum_with(0, bytes_)) {}

void Payload::append(const Payload& other) {
  bytes_ += other.bytes_;
  checksum_ = checksum_with(checksum_, other.bytes_);
}

std::string Payload::seal(std::string_view name) && {
  ByteWriter out(std::move(bytes_));
  out.u32_be(checksum_with(checksum_, name));
  out.u8(object_version);
  out.raw(object_magic);
  return out.take();
}

Error damaged_object(std::string_view name, std::string_view reason) {
  return {ReplyCode::internal_error,
          fmt::format("the archive's object {} {}. Put back a good copy of it, or choose another "
                      "moment with --until",
                      name, reason)};
}

Result<std::string_view> unseal(std::string_view name, std::string_view object) {
  if (object.size() < trailer_bytes || !object.ends_with(object_magic))
    return std::unexpected(damaged_object(name, "is truncated, or was not written by Warren"));
  const std::string_view payload = object.substr(0, object.size() - trailer_bytes);
  ByteReader trailer(object.substr(payload.size()));
  const std::uint32_t checksum = trailer.u32_be();
  if (trailer.u8() != object_version)
    return std::unexpected(damaged_object(name, "is damaged, or needs a newer version of Warren"));
  if (checksum != checksum_with(checksum_with(0, payload), name))
    return std::unexpected(
        damaged_object(name, "is damaged, or belongs to another name or archive"));
  return payload;
}

Payload encode_entries(std::span<const storage::ReadEntry> reads) {
  std::size_t bytes = 0;
  for (const storage::ReadEntry& read : reads)
    if (read.entry) bytes += data_of(read).size() + item_overhead;
  ByteWriter out = writer_for(bytes);
  for (const storage::ReadEntry& read : reads) {
    if (!read.entry) continue;
    out.u8(std::to_underlying(read.entry->kind));
    out.varint(read.index.value);
    out.varint(read.entry->term.value);
    out.string(data_of(read));
  }
  return Payload(out.take());
}

void close_run(Payload& entries, const RunHead& head) {
  ByteWriter out;
  out.u8(end_of_run);
  out.varint(head.group.value);
  for (const raft::Index index : {head.after, head.through, head.exact_from})
    out.varint(index.value);
  entries.append(Payload(out.take()));
}

Result<std::vector<Run>> decode_runs(std::string_view name, std::string_view object) {
  const auto payload = unseal(name, object);
  if (!payload) return std::unexpected(payload.error());
  std::vector<Run> runs;
  Run run;
  ByteReader in(*payload);
  bool is_valid = true;
  while (is_valid && !in.at_end()) {
    const std::uint8_t kind = in.u8();
    if (kind == end_of_run) {
      run.head.group = raft::GroupId(static_cast<std::uint32_t>(in.varint()));
      for (raft::Index* index : {&run.head.after, &run.head.through, &run.head.exact_from})
        *index = raft::Index(in.varint());
      is_valid = is_well_formed(run);
      runs.push_back(std::exchange(run, {}));
      continue;
    }
    is_valid = kind <= std::to_underlying(raft::EntryKind::configuration);
    raft::Entry& entry = run.entries.emplace_back();
    entry.kind = static_cast<raft::EntryKind>(kind);
    entry.index = raft::Index(in.varint());
    entry.term = raft::Term(in.varint());
    entry.data = std::make_shared<const std::string>(in.string());
  }
  if (!is_valid || !in.ok() || !run.entries.empty())
    return std::unexpected(damaged_object(name, "has malformed entries"));
  return runs;
}

Payload encode_parts(std::span<const storage::SnapshotPart> parts) {
  std::size_t bytes = 0;
  for (const storage::SnapshotPart& part : parts)
    bytes += part.key.size() + part.octets.size() + item_overhead;
  ByteWriter out = writer_for(bytes);
  for (const storage::SnapshotPart& part : parts) {
    out.string(part.key);
    out.string(part.octets);
  }
  return Payload(out.take());
}

Result<std::vector<storage::SnapshotPart>> decode_parts(std::string_view name,
                                                        std::string_view object) {
  const auto payload = unseal(name, object);
  if (!payload) return std::unexpected(payload.error());
  std::vector<storage::SnapshotPart> parts;
  ByteReader in(*payload);
  while (!in.at_end()) {
    storage::SnapshotPart& part = parts.emplace_back();
    part.key = in.string();
    part.octets = in.string();
  }
  if (!in.ok()) return std::unexpected(damaged_object(name, "has a malformed state"));
  return parts;
}

Result<proto::ArchiveRecord> decode_record(std::string_view name, std::string_view object) {
  const auto payload = unseal(name, object);
  if (!payload) return std::unexpected(payload.error());
  proto::ArchiveRecord record;
  const auto is_restorable = [&](const proto::ArchivedMoment& moment) {
    if (moment.positions().empty() || moment.positions_size() > record.groups_size()) return false;
    for (int group = 0; group < moment.positions_size(); ++group)
      if (moment.positions(group) < record.groups(group).state().index()) return false;
    return true;
  };
  if (!record.ParseFromArray(payload->data(), static_cast<int>(payload->size())) ||
      !std::ranges::all_of(record.moments(), is_restorable))
    return std::unexpected(damaged_object(name, "is not a valid record"));
  return record;
}

}  // namespace warren::archive
