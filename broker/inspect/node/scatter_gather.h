// ScatterGather: queries every responsive node, including this one, and joins their rows on the
// worker. It chooses the form by the feature level. A node that is silent or does not answer in
// time is left out. Owned by NodeInspector; any thread.
#pragma once

#include <functional>
#include <iterator>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "broker/cluster/membership/node_status.h"
#include "broker/inspect/inspector.h"
#include "broker/inspect/node/queries.h"
#include "broker/inspect/row_codec.h"
#include "broker/peers/queries.h"
#include "broker/peers/wire.h"
#include "broker/runtime/scheduler.h"

namespace warren {

class ScatterGather {
 public:
  ScatterGather(const cluster::NodeStatus& node_status, peers::Wire& wire,
                runtime::Scheduler& worker)
      : status_(node_status), wire_(wire), worker_(worker) {}

  // Returns the nodes that answer an empty query in time, with what they report.
  using Probed = std::map<NodeId, inspect::CatchUpState>;
  void probe(std::move_only_function<void(Probed)> done);
  // The members that are connected, but silent.
  std::vector<inspect::SilentNode> silent_nodes() const;

  template <typename Row>
  void counts(const Query& query, inspect::Done<Row> done,
              inspect::OnUnanswered on_unanswered = nullptr);
  // Also tells which members have not answered, except for those that are declared dead.
  template <typename Row>
  void poll(const Query& query,
            std::function<void(std::vector<Row>, std::vector<std::string>)> done) {
    ask(query, [this, done = std::move(done)](const Answers& got) {
      done(joined<Row>(got), missing_nodes(got));
    });
  }

 private:
  struct Answers {
    inspect::Form form = inspect::Form::released;
    std::vector<std::string> parts;
    std::set<std::string> nodes;  // the nodes that answered
  };
  std::vector<std::string> missing_nodes(const Answers& got) const;
  std::vector<std::string> live_nodes_except(const std::vector<NodeId>& answered) const;
  // On the worker.
  void ask(const proto::InspectRequest& request, Milliseconds time_limit,
           inspect::Done<std::string> done, inspect::OnUnanswered on_unanswered);
  void ask(const Query& query, std::move_only_function<void(Answers)> done,
           inspect::OnUnanswered on_unanswered = nullptr);

  // Sends one of legacy_queries.h.
  void ask_text(std::string text, std::move_only_function<void(Answers)> done,
                inspect::OnUnanswered on_unanswered = nullptr);

  template <typename Row>
  static std::vector<Row> joined(const Answers& got) {
    std::vector<Row> rows;
    for (const std::string& part : got.parts) {
      std::vector<Row> more = inspect::decode_rows<Row>(part, got.form);
      std::move(more.begin(), more.end(), std::back_inserter(rows));
    }
    return rows;
  }

  const cluster::NodeStatus& status_;
  peers::Wire& wire_;
  runtime::Scheduler& worker_;
};

template <typename Row>
void ScatterGather::counts(const Query& query, inspect::Done<Row> done,
                           inspect::OnUnanswered on_unanswered) {
  auto join = [done = std::move(done)](const Answers& got) mutable { done(joined<Row>(got)); };
  ask(query, std::move(join), std::move(on_unanswered));
}

}  // namespace warren
