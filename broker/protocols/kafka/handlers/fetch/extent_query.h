// ExtentQuery: gets the extents of a request's partitions, which include every write that was
// confirmed before it. It asks each group's leader about many partitions at a time. A part
// of the connection, which has one such request at a time; lives on its reactor.
#pragma once

#include <cstddef>
#include <functional>
#include <vector>

#include "broker/protocols/kafka/handlers/fetch/late_groups.h"
#include "broker/protocols/kafka/handlers/fetch/partition_state.h"
#include "broker/runtime/timer.h"

namespace warren::kafka {

class ExtentQuery final : public ConnectionPart {
 public:
  using Then = std::function<void(PartitionStates)>;

  explicit ExtentQuery(ConnectionContext& context);
  ~ExtentQuery() override { cancel(); }
  ExtentQuery(const ExtentQuery&) = delete;
  ExtentQuery& operator=(const ExtentQuery&) = delete;

  // First checks that the user may inspect them. Each partition then gets an extent or an error.
  // `then` does not run if the connection closes. REQUIRES: as for check_readable().
  void start(PartitionStates states, bool finds_times, Then then);

 private:
  struct Batch {
    GroupId group;
    std::vector<std::size_t> partitions{};
    service::LogReadId survey{};
  };

  void survey(bool finds_times);
  void on_survey(Batch& batch, const Result<service::LogExtents>& extents);
  void finish();
  void cancel();

  ConnectionContext& context_;
  service::Log& log_;
  LateGroups& late_groups_;
  PartitionStates states_;
  std::vector<Batch> batches_;
  std::size_t unanswered_ = 0;
  Then then_;
  runtime::Timer timer_;
};

}  // namespace warren::kafka
