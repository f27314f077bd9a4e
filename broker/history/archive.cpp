#include "broker/history/archive.h"

#include <algorithm>
#include <utility>

namespace warren::history {

namespace {

constexpr std::uint8_t record_format = 1;

Period get_period(ByteReader& in) {
  return Period(static_cast<std::uint32_t>(in.varint()));
}

void put_track(ByteWriter& out, const Track& track, Period after, Period first) {
  const std::span points = track.points();
  const auto from = std::ranges::upper_bound(points, after, {}, &Track::Point::at);
  out.boolean(track.is_dropped());
  out.varint(static_cast<std::uint64_t>(points.end() - from));
  for (const Track::Point& point : std::span(from, points.end())) {
    out.varint(point.at.value - first.value);
    out.string(point.frame.bytes());
  }
}

// A track that is not dropped ends with the record's last sample.
bool get_track(ByteReader& in, const Record& record, Track& track) {
  if (in.boolean()) track.drop();
  Period previous = record.after;
  for (std::uint64_t left = in.varint(); left > 0; --left) {
    const Period at = record.part.run.first.next(get_period(in).value);
    std::optional<Frame> frame = Frame::decode(in.string());
    if (!in.ok() || !frame || at <= previous || !record.part.covers(at)) return false;
    track.append(Track::Point{at, *std::move(frame)});
    previous = at;
  }
  return track.is_dropped() || previous == record.part.last;
}

}  // namespace

void put_run(ByteWriter& out, const RunId& run) {
  out.varint(run.node.value);
  out.varint(run.incarnation.value);
  out.varint(run.number);
  out.varint(run.first.value);
}

RunId get_run(ByteReader& in) {
  RunId run;
  run.node = NodeId(static_cast<std::uint32_t>(in.varint()));
  run.incarnation = Incarnation(in.varint());
  run.number = static_cast<std::uint32_t>(in.varint());
  run.first = get_period(in);
  return run;
}

std::size_t Archive::memory_bytes() const {
  std::size_t bytes = 0;
  for (const Track& one : tracks)
    bytes += one.memory_bytes();
  return bytes;
}

bool Archive::can_continue(Period at) const {
  return at && std::ranges::all_of(tracks, [at](const Track& one) {
           return one.is_dropped() || one.has_point(at);
         });
}

std::string Archive::record(Period after) const {
  ByteWriter out;
  out.u8(record_format);
  put_run(out, run);
  out.u64_be(cluster_id);
  out.boolean(follows_reset);
  out.varint(after.value);
  out.varint(last.value);
  for (const Track& one : tracks)
    put_track(out, one, after, run.first);
  return out.take();
}

std::optional<Record> Record::decode(std::string_view bytes) {
  ByteReader in(bytes);
  if (in.u8() != record_format) return std::nullopt;
  Record record;
  record.part.run = get_run(in);
  record.part.cluster_id = in.u64_be();
  record.part.follows_reset = in.boolean();
  record.after = get_period(in);
  record.part.last = get_period(in);
  if (record.part.last <= record.after || !record.part.covers(record.part.last))
    return std::nullopt;
  for (Track& track : record.part.tracks)
    if (!get_track(in, record, track)) return std::nullopt;
  if (!in.ok() || !in.at_end()) return std::nullopt;
  return record;
}

void Record::append_to(Archive& archive) && {
  archive.last = part.last;
  for (std::size_t i = 0; i < part.tracks.size(); ++i)
    archive.tracks[i].append(std::move(part.tracks[i]));
}

}  // namespace warren::history
