// Finds the record from which a new coordinator continues. On the client's reactor.
#pragma once

#include "broker/archive/writer/claims.h"
#include "proto/archive.pb.h"

namespace warren::archive {

struct StartingPoint {
  Number number = 0;  // 0: the timeline has no record; the maximum: a later timeline has one
  proto::ArchiveRecord record;
};

// A timeline without records inherits the summary of the earlier ones, so that the time between
// them is reported as a gap. `others` are in order.
void load_start(BucketClient& bucket, const Timeline& timeline, const Timelines& others,
                const Done<StartingPoint>& done);

}  // namespace warren::archive
