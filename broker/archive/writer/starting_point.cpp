#include "broker/archive/writer/starting_point.h"

#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "broker/archive/format/objects.h"
#include "broker/runtime/log.h"

namespace warren::archive {

namespace {

// Each election adds one while a group has no quorum, and each costs a request.
constexpr std::size_t most_announcements = 8;

bool is_announcement(const RecordName& name) {
  return name.number == announcement_number(name.number);
}

// A damaged record is ignored, because the one before it is a valid start too.
void load_newest(BucketClient& bucket, const std::string& timeline, const Done<StartingPoint>& done,
                 std::string after = "", const StartingPoint& start = {}) {
  const auto newest = std::make_shared<std::optional<RecordName>>();
  const auto visit = [timeline, newest, read = start.witnesses.size()](const std::string& name) {
    *newest = RecordName::parse(timeline, name);
    if (*newest && is_announcement(**newest) && read >= most_announcements) newest->reset();
    return *newest ? BucketClient::Verdict::stop : BucketClient::Verdict::keep;
  };
  bucket.walk(records_prefix(timeline), std::move(after), visit, [=, &bucket](const auto& listed) {
    if (!listed) return done(std::unexpected(listed.error()));
    if (!*newest) return done(start);
    const RecordName found = **newest;
    bucket.get(found.in(timeline), [=, &bucket](const Result<std::string>& bytes) {
      if (!bytes) return done(std::unexpected(bytes.error()));
      const auto record = decode_record(found.in(timeline), *bytes);
      if (!record) {
        runtime::log_warning("{}", record.error().text);
        return load_newest(bucket, timeline, done, found.in(timeline), start);
      }
      StartingPoint next = start.number != 0 ? start : StartingPoint{found.number, *record};
      next.witnesses.push_back(record->witnesses());
      if (!is_announcement(found)) return done(std::move(next));
      load_newest(bucket, timeline, done, found.in(timeline), next);
    });
  });
}

}  // namespace

void load_start(BucketClient& bucket, const Timeline& timeline, const Timelines& others,
                const Done<StartingPoint>& done) {
  const Timelines rest(others.begin(), others.end() - (others.empty() ? 0 : 1));
  // A start that has failed may have left a claim without records.
  if (!others.empty() && others.back().name() > timeline.name())
    return load_newest(bucket, others.back().name(),
                       [=, &bucket](const Result<StartingPoint>& later) {
                         if (!later) return done(later);
                         if (later->number != 0) return done(StartingPoint{.number = UINT64_MAX});
                         load_start(bucket, timeline, rest, done);
                       });
  const auto inherit = [done](const Result<StartingPoint>& before) {
    if (!before) return done(before);
    StartingPoint start;
    proto::ArchiveSummary& summary = *start.record.mutable_summary() = before->record.summary();
    summary.clear_bytes();
    summary.clear_objects();
    summary.set_is_inherited(true);
    done(std::move(start));
  };
  load_newest(bucket, timeline.name(), [=, &bucket](const Result<StartingPoint>& own) {
    if (!own || own->number != 0 || others.empty()) return done(own);
    load_start(bucket, others.back(), rest, inherit);
  });
}

}  // namespace warren::archive
