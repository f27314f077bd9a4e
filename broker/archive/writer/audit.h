// The audit: lists the objects that the newest moment needs, and compares their numbers with the
// record. It reads no object, so it does not notice damage. Objects of abandoned jobs can hide as
// many missing ones.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "broker/archive/format/names.h"
#include "broker/archive/writer/bucket_client.h"
#include "proto/archive.pb.h"

namespace warren::archive {

// The code of the audit's finding. No error of a bucket has it.
constexpr ReplyCode objects_deleted = ReplyCode::internal_error;

// Pure.
class ObjectCount {
 public:
  ObjectCount(std::string timeline, proto::ArchiveRecord record);

  // The range of numbers that the log objects have; it begins with 0 if there are none.
  Number log_from() const { return shared_.empty() ? 0 : shared_.begin()->first; }
  Number log_to() const { return log_to_; }
  void add(const DataName& name);
  Result<void> check() const;

 private:
  struct Found {
    std::uint64_t state = 0, base = 0, log = 0;
  };

  std::uint64_t shared_from(Number from) const;

  const std::string timeline_;
  const proto::ArchiveRecord record_;
  std::vector<Found> found_;                // by group
  std::map<Number, std::uint64_t> shared_;  // from each group's `log_from` to the next one's
  Number log_to_ = 0;
};

// On the client's reactor. `done` also gets the number of listed objects. REQUIRES: this
// coordinator does not prune meanwhile.
using Audited = std::function<void(const Result<void>&, std::uint64_t listed)>;
void audit_objects(BucketClient& bucket, const std::string& timeline,
                   const proto::ArchiveRecord& record, const Audited& done);

}  // namespace warren::archive
