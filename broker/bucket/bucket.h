// Bucket: a place for named objects that never change: a prefix in an S3 bucket, or a folder. The
// simulation has one in memory. Any thread.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "broker/base/result.h"

namespace warren::bucket {

// A folder takes an object A/B only while it has the object with this prefix and A. Otherwise that
// would land on the local disk, and count as stored, while a shared folder is not mounted.
inline constexpr std::string_view anchor_prefix = "timelines/";

struct ObjectInfo {
  std::string name;
  std::uint64_t bytes = 0;
};

struct Page {
  std::vector<ObjectInfo> objects;  // in the byte order of their names
  bool is_last = true;              // otherwise there is at least one object
};

// Called once, on any thread, and possibly within the call. An error's text says what has failed,
// and what to do. Transient failures have been retried for a few seconds by then.
template <typename Value>
using Finished = std::function<void(Result<Value>)>;

// No call blocks, and each one ends within a bounded time. Names are relative to the bucket's URL,
// and may contain slashes. The destructor cancels the open requests, which then fail.
class Bucket {
 public:
  virtual ~Bucket() = default;

  // The object appears whole or not at all, and is durable on success.
  virtual void put(std::string name, std::string bytes, Finished<void> done) = 0;
  // Fails with not_found only if this object does not exist.
  virtual void get(std::string name, Finished<std::string> done) = 0;
  // Lists up to 1,000 objects whose names begin with `prefix` and follow `after`.
  virtual void list(std::string prefix, std::string after, Finished<Page> done) = 0;
  // Deletes up to 1,000 objects. It is no error if one does not exist.
  virtual void remove(std::vector<std::string> names, Finished<void> done) = 0;
};

// Checks the URL and the settings, but sends no request.
using OpenBucket = std::function<Result<std::shared_ptr<Bucket>>(const std::string& url)>;

}  // namespace warren::bucket
