// BucketReader: blocking access to a bucket. Any one thread but a reactor.
#pragma once

#include <functional>
#include <span>
#include <string>

#include "broker/bucket/bucket.h"

namespace warren::archive {

class BucketReader {
 public:
  explicit BucketReader(bucket::Bucket& bucket) : bucket_(bucket) {}

  Result<std::string> get(const std::string& name);
  // Visits the objects that follow `after`, in order, until `visit` returns false.
  Result<void> list(const std::string& prefix, std::string after,
                    const std::function<bool(const bucket::ObjectInfo&)>& visit);
  // Passes the objects to `take` in their order, and requests the following ones meanwhile.
  using Take = std::function<Result<void>(const bucket::ObjectInfo&, const std::string& bytes)>;
  Result<void> get_all(std::span<const bucket::ObjectInfo> objects, const Take& take);

 private:
  bucket::Bucket& bucket_;
};

}  // namespace warren::archive
