// BucketClient: a reactor's access to a bucket. Each `done` runs on that reactor, unless the client
// has been destroyed.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <utility>

#include "broker/archive/writer/inbox.h"
#include "broker/base/done.h"
#include "broker/bucket/bucket.h"

namespace warren::archive {

class BucketClient {
 public:
  BucketClient(runtime::Scheduler& reactor, std::shared_ptr<bucket::Bucket> bucket)
      : bucket_(std::move(bucket)), inbox_(reactor) {}

  const std::shared_ptr<bucket::Bucket>& bucket() const { return bucket_; }
  void put(std::string name, std::string bytes, Done<void> done) {
    bucket_->put(std::move(name), std::move(bytes), inbox_.to(std::move(done)));
  }
  void get(std::string name, Done<std::string> done) {
    bucket_->get(std::move(name), inbox_.to(std::move(done)));
  }
  void remove(std::string name, Done<void> done) {
    bucket_->remove({std::move(name)}, inbox_.to(std::move(done)));
  }

  // Visits the names that begin with `prefix` and follow `after`, in order.
  enum class Verdict : std::uint8_t { keep, remove, stop };
  using Visit = std::function<Verdict(const std::string& name)>;
  void walk(const std::string& prefix, std::string after, Visit visit, Done<void> done);

 private:
  const std::shared_ptr<bucket::Bucket> bucket_;
  Inbox inbox_;
};

}  // namespace warren::archive
