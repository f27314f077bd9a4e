// Finds the record from which a new coordinator continues. On the client's reactor.
#pragma once

#include <vector>

#include "broker/archive/writer/claims.h"
#include "broker/archive/writer/queries.h"
#include "proto/archive.pb.h"

namespace warren::archive {

// A coordinator's first record is its announcement: the one that it continues from, without moments
// and with new witnesses. It has the least number of the term that `number` belongs to.
constexpr Number announcement_number(Number number) {
  return number >> counter_bits << counter_bits;
}

struct StartingPoint {
  Number number = 0;  // 0: the timeline has no record; the maximum: a later timeline has one
  proto::ArchiveRecord record;
  // Of each record from that one back to the first that is no announcement.
  std::vector<Witnesses> witnesses;
};

// A timeline without records inherits the summary of the earlier ones, so that the time between
// them is reported as a gap. `others` are in order.
void load_start(BucketClient& bucket, const Timeline& timeline, const Timelines& others,
                const Done<StartingPoint>& done);

}  // namespace warren::archive
