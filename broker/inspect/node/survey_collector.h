// SurveyCollector: makes a Survey from the lengths and ages of all queues, the nodes' symptoms,
// and the rows of the queues that these point to. Concurrent requests share a survey,
// and with many queues it is reused for some seconds. The disks and silent nodes in it are always
// current. Owned by NodeInspector; runs on its worker.
#pragma once

#include <functional>
#include <memory>
#include <vector>

#include "broker/inspect/node/log/log_listings.h"
#include "broker/inspect/node/scatter_gather.h"
#include "broker/inspect/survey.h"

namespace warren::inspect {

class SurveyCollector {
 public:
  SurveyCollector(const cluster::NodeStatus& status, ScatterGather& gather, LogListings& logs,
                  runtime::Scheduler& worker)
      : status_(status), gather_(gather), logs_(logs), worker_(worker) {}

  void collect(std::move_only_function<void(Survey)> done);

 private:
  void collect_shared(std::move_only_function<void(Survey)> done);
  void ask_symptoms(const std::vector<SizeRow>& lengths);
  void ask_notices(Query query);
  void ask_lags(Query query);
  void ask_overdue(Query query);
  void describe_stuck_consumers(Query query);
  void ask_queues(Query query);
  void finish();

  const cluster::NodeStatus& status_;
  ScatterGather& gather_;
  LogListings& logs_;
  runtime::Scheduler& worker_;
  std::shared_ptr<const catalog::Snapshot> catalog_;  // set while a survey is being made
  std::vector<std::move_only_function<void(Survey)>> waiting_;
  Survey survey_;
  BootTime valid_until_{};
};

}  // namespace warren::inspect
