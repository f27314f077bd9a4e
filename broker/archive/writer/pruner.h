// Pruner: one pass that deletes what no kept moment needs. It keeps the last moment before the
// retention too, and deletes records before their objects, so an interrupted pass leaves a valid
// archive. It deletes only names that Warren writes. Lives on the catalog's reactor.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "broker/archive/format/names.h"
#include "broker/archive/writer/bucket_client.h"
#include "proto/archive.pb.h"

namespace warren::archive {

class Pruner {
 public:
  struct Order {
    std::string timeline;
    // A record is old if both clocks say so, so that one that jumps deletes nothing.
    std::uint64_t before_ms = 0, before_stamp = 0;
    std::function<void(Done<void>)> confirm_lead;  // fails if another coordinator may exist
    std::function<void(std::uint64_t oldest_ms)> on_oldest;
    Done<void> done;  // may destroy the pruner
  };

  // REQUIRES: this coordinator has written a record.
  Pruner(runtime::Scheduler& reactor, std::shared_ptr<bucket::Bucket> bucket, Order order);

 private:
  struct Sweep {
    std::string prefix, after;
    BucketClient::Visit visit;
  };

  Done<void> then(void (Pruner::*step)());
  BucketClient::Verdict on_record(const std::string& name);
  void confirm();
  void read_needs();
  BucketClient::Verdict judge(const std::string& name) const;
  void find_older_timelines();
  void sweep_next();

  BucketClient bucket_;
  const Order order_;
  std::optional<RecordName> oldest_;  // that is kept
  // The oldest kept record of each term. A coordinator may have begun from an older record than its
  // predecessor's last, but its own records never need older objects than its first.
  std::vector<RecordName> firsts_;
  std::vector<proto::ArchiveRecord> needs_;
  std::vector<Sweep> sweeps_;  // the next one is last
  Inbox inbox_;
};

}  // namespace warren::archive
