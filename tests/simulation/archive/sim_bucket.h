// SimBucket: the server of a bucket, in memory, with its faults. It outlives the nodes' processes,
// and checks that objects never change and that only Warren's own are deleted. One for a run.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "broker/bucket/bucket.h"
#include "tests/simulation/sim_reactor.h"

namespace warren::simulation {

class SimBucket {
 public:
  // The process that sends a request.
  struct Sender {
    NodeId node;
    Clock clock;
    std::weak_ptr<void> alive;  // it gets no answer once this has expired
  };

  explicit SimBucket(World& world) : world_(world) {}

  // Its requests take time, overtake each other, and fail at times. A request may take
  // effect although it fails, also much later, and also after its process has ended.
  std::shared_ptr<bucket::Bucket> connect(Sender sender);
  // It answers within the call and without faults. A write through it is a violation.
  bucket::Bucket& reader() { return reader_; }

  void begin_outage(Milliseconds period);  // all requests fail
  bool is_away() const { return world_.now() < away_until_; }
  // Some requests fail or are slow. If that never ended, hardly a job would succeed under faults.
  void begin_trouble(Milliseconds period) { unsteady_until_ = world_.now() + period; }
  bool is_unsteady() const { return world_.now() < unsteady_until_; }
  void put_foreign(const std::string& name);
  const std::map<std::string, std::string>& objects() const { return objects_; }

  // Called after a request has changed the bucket.
  std::function<void(const Sender&, const std::string& name)> on_created;
  std::function<void(const Sender&, const std::vector<std::string>& names)> on_deleted;

 private:
  class Connection;
  class Reader final : public bucket::Bucket {
   public:
    explicit Reader(SimBucket& server) : server_(server) {}
    void put(std::string name, std::string bytes, bucket::Finished<void> done) override;
    void get(std::string name, bucket::Finished<std::string> done) override;
    void list(std::string prefix, std::string after, bucket::Finished<bucket::Page> done) override;
    void remove(std::vector<std::string> names, bucket::Finished<void> done) override;

   private:
    SimBucket& server_;
  };

  void put(const Sender& sender, const std::string& name, const std::string& bytes);
  Result<std::string> get(const std::string& name) const;
  bucket::Page list(const std::string& prefix, const std::string& after);
  void remove(const Sender& sender, std::vector<std::string> names);

  World& world_;
  Reader reader_{*this};
  std::map<std::string, std::string> objects_;
  std::map<std::string, std::size_t> hashes_;  // also of deleted objects
  std::set<std::string> foreign_;
  BootTime away_until_{}, unsteady_until_{};
};

}  // namespace warren::simulation
