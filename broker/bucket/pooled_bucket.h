// PooledBucket: makes a Bucket of a BlockingBucket. It checks the names, runs each request on its
// WorkerPool, and adds the URL to errors. Any thread.
#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "broker/bucket/bucket.h"
#include "broker/bucket/worker_pool.h"

namespace warren::bucket {

// An object is held in memory, and must fit into one PUT of S3, which takes up to 5 GB.
constexpr std::size_t max_object_bytes = std::size_t{1} << 30;
// S3's limit for a listing and for a deletion.
constexpr std::size_t max_names_per_request = 1000;

// True if no part between slashes is empty, "." or "..", and there is no control character.
bool is_plain_path(std::string_view path);

// The functions of Bucket. Many threads call them at once.
class BlockingBucket {
 public:
  virtual ~BlockingBucket() = default;
  virtual Result<void> put(const std::string& name, std::string_view bytes, const Call& call) = 0;
  virtual Result<std::string> get(const std::string& name, const Call& call) = 0;
  virtual Result<Page> list(const std::string& prefix, const std::string& after,
                            const Call& call) = 0;
  virtual Result<void> remove(const std::vector<std::string>& names, const Call& call) = 0;
};

class PooledBucket : public Bucket {
 public:
  PooledBucket(std::string url, std::shared_ptr<BlockingBucket> blocking, PoolTimes times = {});
  // Waits for the callbacks that are running, and for 200 ms at most for the work.
  ~PooledBucket() override;

  void put(std::string name, std::string bytes, Finished<void> done) override;
  void get(std::string name, Finished<std::string> done) override;
  void list(std::string prefix, std::string after, Finished<Page> done) override;
  void remove(std::vector<std::string> names, Finished<void> done) override;

 private:
  template <typename Value>
  void submit(std::string_view verb, std::string_view name, Finished<Value> done,
              std::function<Result<Value>(BlockingBucket&, const Call&)> work);

  const std::string url_;  // ends with a slash
  const std::shared_ptr<BlockingBucket> blocking_;
  const std::shared_ptr<WorkerPool> pool_;
};

}  // namespace warren::bucket
