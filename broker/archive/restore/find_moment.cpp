// find_moment(): searches the timelines and their records, from the newest to the oldest.
#include <fmt/format.h>

#include <algorithm>
#include <ranges>
#include <utility>

#include "broker/archive/format/names.h"
#include "broker/archive/format/objects.h"
#include "broker/archive/restore/bucket_reader.h"
#include "broker/archive/restore/restore.h"
#include "broker/base/utc_time.h"
#include "broker/catalog/level_table.h"

namespace warren::archive {

namespace {

struct FoundRecord {
  std::string timeline, name;
  std::uint64_t first_ms = 0;
};
// The newest record that begins at or before the wanted time, and the one that follows it.
struct RecordPair {
  std::optional<FoundRecord> found, later;
};

std::string moment_text(std::uint64_t time_ms) {
  return utc_time_text(static_cast<std::int64_t>(time_ms));
}

std::unexpected<Error> no_such_moment(std::string why) {
  return fail(ReplyCode::precondition_failed, std::move(why));
}

Result<std::vector<std::string>> list_timelines(BucketReader& reader) {
  std::vector<std::string> names;
  const auto listed = reader.list(std::string(claims_prefix), "", [&](const auto& object) {
    if (const auto timeline = Timeline::parse(object.name.substr(claims_prefix.size())))
      names.push_back(timeline->name());
    return true;
  });
  if (!listed) return std::unexpected(listed.error());
  if (names.empty())
    return no_such_moment(
        "there is no archive at this URL: give the URL that 'warrenctl start_archive' was given");
  return names;
}

Result<RecordPair> find_records(BucketReader& reader, std::uint64_t until_ms) {
  const auto timelines = list_timelines(reader);
  if (!timelines) return std::unexpected(timelines.error());
  RecordPair pair;
  for (const std::string& timeline : *timelines | std::views::reverse) {
    const auto listed = reader.list(records_prefix(timeline), "", [&](const auto& object) {
      const auto name = RecordName::parse(timeline, object.name);
      if (name && name->first_ms != 0)
        (name->first_ms <= until_ms ? pair.found : pair.later) =
            FoundRecord{timeline, object.name, name->first_ms};
      return !pair.found;
    });
    if (!listed) return std::unexpected(listed.error());
    if (pair.found) break;
  }
  return pair;
}

Result<proto::ArchiveRecord> read_archive_record(BucketReader& reader, const FoundRecord& found) {
  const auto bytes = reader.get(found.name);
  if (!bytes) return std::unexpected(bytes.error());
  auto record = decode_record(found.name, *bytes);
  if (record && (record->moments().empty() || record->moments(0).time() != found.first_ms))
    return std::unexpected(damaged_object(found.name, "is not a valid record"));
  return record;
}

Result<void> check_no_gap(const proto::ArchivedMoment& chosen, const proto::ArchivedMoment& next,
                          std::uint64_t until_ms) {
  if (next.previous_time() > chosen.time() && next.previous_time() <= until_ms)
    return no_such_moment(fmt::format(
        "the archive's record of the moment {} is missing. Put it back, or give {} or {} to "
        "--until",
        moment_text(next.previous_time()), moment_text(chosen.time()), moment_text(next.time())));
  if (!next.follows_gap() && next.previous_time() != 0) return {};
  return no_such_moment(fmt::format(
      "{} is in a gap of the archive, which has no moment between {} and {}. Give one of these two "
      "times to --until",
      moment_text(until_ms), moment_text(chosen.time()), moment_text(next.time())));
}

}  // namespace

Result<Moment> find_moment(bucket::Bucket& bucket, std::optional<std::uint64_t> until_ms) {
  const std::uint64_t until = until_ms.value_or(UINT64_MAX);
  BucketReader reader(bucket);
  const auto pair = find_records(reader, until);
  if (!pair) return std::unexpected(pair.error());
  if (!pair->found && pair->later)
    return no_such_moment(fmt::format(
        "the archive's oldest moment is {}, which is after {}. Give a later time to --until",
        moment_text(pair->later->first_ms), moment_text(until)));
  if (!pair->found)
    return no_such_moment("the archive has no moment, because its first copy is not complete");
  auto record = read_archive_record(reader, *pair->found);
  if (!record) return std::unexpected(record.error());
  if (record->level() > catalog::newest_level.value)
    return no_such_moment(
        "the archive was written by a newer version of Warren: restore it with that version");

  const auto& moments = record->moments();
  const auto next = std::ranges::find_if(moments, [&](auto& one) { return one.time() > until; });
  const proto::ArchivedMoment& chosen = *std::prev(next);
  Result<void> is_whole;
  if (chosen.time() < until && next != moments.end()) {
    is_whole = check_no_gap(chosen, *next, until);
  } else if (chosen.time() < until && pair->later) {
    const auto later = read_archive_record(reader, *pair->later);
    if (!later) return std::unexpected(later.error());
    is_whole = check_no_gap(chosen, later->moments(0), until);
  }
  if (!is_whole) return std::unexpected(is_whole.error());

  Moment moment{.time_ms = chosen.time(),
                .is_newest = next == moments.end() && !pair->later,
                .cluster_name = record->cluster_name(),
                .level = catalog::Level(record->level()),
                .timeline = pair->found->timeline};
  for (const proto::ArchiveGap& gap : record->summary().gaps())
    if (gap.to_time() <= chosen.time()) moment.gaps.push_back({gap.from_time(), gap.to_time()});
  for (const std::uint64_t position : chosen.positions())
    moment.positions.emplace_back(position);
  moment.record = std::make_shared<const proto::ArchiveRecord>(*std::move(record));
  return moment;
}

}  // namespace warren::archive
