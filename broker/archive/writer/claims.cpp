#include "broker/archive/writer/claims.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "broker/archive/format/objects.h"

namespace warren::archive {

namespace {

static_assert(claims_prefix == bucket::anchor_prefix);

std::unexpected<Error> claim_is_missing() {
  return fail(ReplyCode::precondition_failed,
              "the archive is not at its URL. All nodes must see the same bucket or shared folder: "
              "check the settings and the mount. If it was deleted, run 'warrenctl stop_archive' "
              "and start it again, with the same --keep and --interval");
}

void list_claims(BucketClient& bucket, std::uint64_t cluster_id, const ClusterIds& former_ids,
                 const Done<Timelines>& done) {
  const auto found = std::make_shared<Timelines>();
  const auto visit = [found](const std::string& name) {
    if (const auto timeline = Timeline::parse(name.substr(claims_prefix.size())))
      found->push_back(*timeline);
    return BucketClient::Verdict::keep;
  };
  bucket.walk(std::string(claims_prefix), "", visit, [=](const Result<void>& listed) {
    if (!listed) return done(std::unexpected(listed.error()));
    for (const Timeline& one : *found)
      if (one.cluster_id != cluster_id && std::ranges::count(former_ids, one.cluster_id) == 0)
        return done(fail(ReplyCode::precondition_failed,
                         "this URL holds the archive of another cluster: choose another URL. A "
                         "restored cluster needs its own too"));
    done(*found);
  });
}

void write_claim(BucketClient& bucket, const Timeline& timeline, const ClusterIds& former_ids,
                 const Done<void>& done) {
  const std::string name = claim_name(timeline.name());
  const auto on_listed = [=, &bucket](const Result<Timelines>& claims) {
    if (claims) return done({});
    bucket.remove(name, [=](const auto&) { done(std::unexpected(claims.error())); });
  };
  bucket.put(name, Payload().seal(name), [=, &bucket](const Result<void>& written) {
    if (!written) return done(written);
    list_claims(bucket, timeline.cluster_id, former_ids, on_listed);
  });
}

}  // namespace

std::string claim_name(std::string_view timeline) {
  return std::string(claims_prefix).append(timeline);
}

void claim_new(BucketClient& bucket, Timeline timeline, const ClusterIds& former_ids,
               const Done<Timeline>& done) {
  list_claims(bucket, timeline.cluster_id, former_ids,
              [=, &bucket](const Result<Timelines>& claims) mutable {
                if (!claims) return done(std::unexpected(claims.error()));
                for (const Timeline& earlier : *claims)
                  timeline.started_ms = std::max(timeline.started_ms, earlier.started_ms + 1);
                write_claim(bucket, timeline, former_ids, [=](const Result<void>& written) {
                  if (!written) return done(std::unexpected(written.error()));
                  done(timeline);
                });
              });
}

void renew_claim(BucketClient& bucket, const Timeline& timeline, const ClusterIds& former_ids,
                 const Done<Timelines>& done) {
  const auto on_listed = [=, &bucket](const Result<Timelines>& claims) {
    if (!claims) return done(claims);
    Timelines others = *claims;
    if (std::erase(others, timeline) != 0) return done(others);
    if (std::ranges::count(others, timeline.started_ms, &Timeline::started_ms) == 0)
      return done(claim_is_missing());
    write_claim(bucket, timeline, former_ids, [=](const Result<void>& written) {
      if (!written) return done(std::unexpected(written.error()));
      done(others);
    });
  };
  list_claims(bucket, timeline.cluster_id, former_ids, on_listed);
}

void find_claim(BucketClient& bucket, const std::string& timeline, const Done<void>& done) {
  bucket.get(claim_name(timeline), [done](const Result<std::string>& claim) {
    if (claim) return done({});
    if (claim.error().code == ReplyCode::not_found) return done(claim_is_missing());
    done(std::unexpected(claim.error()));
  });
}

}  // namespace warren::archive
