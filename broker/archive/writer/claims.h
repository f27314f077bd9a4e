// The claims that keep two clusters from writing into one archive. A cluster writes its claim, and
// then lists the claims, so of two that start at once at least one sees the other. That needs no
// conditional write, which some S3 servers lack. On the client's reactor.
#pragma once

#include <cstdint>
#include <vector>

#include "broker/archive/format/names.h"
#include "broker/archive/writer/bucket_client.h"

namespace warren::archive {

// `former_ids` are the ids that the cluster had before its forced recoveries. All these functions
// fail if another cluster has a claim.
using ClusterIds = std::vector<std::uint64_t>;
using Timelines = std::vector<Timeline>;

// Claims a new timeline. It begins at `timeline.started_ms`, or after the existing ones.
void claim_new(BucketClient& bucket, Timeline timeline, const ClusterIds& former_ids,
               const Done<Timeline>& done);
// Returns the other timelines, oldest first. Fails if the claim is gone. After a forced recovery,
// it claims the new timeline.
void renew_claim(BucketClient& bucket, const Timeline& timeline, const ClusterIds& former_ids,
                 const Done<Timelines>& done);
// Shows that this node sees the same bucket as the one that wrote the claim.
void find_claim(BucketClient& bucket, const std::string& timeline, const Done<void>& done);
std::string claim_name(std::string_view timeline);

}  // namespace warren::archive
