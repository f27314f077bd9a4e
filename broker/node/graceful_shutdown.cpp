#include "broker/node/graceful_shutdown.h"

#include <chrono>
#include <future>
#include <map>
#include <thread>
#include <utility>
#include <vector>

#include "broker/cluster/membership/departure.h"
#include "broker/runtime/log.h"

namespace warren {

namespace {

using cluster::Leaving;
using Clock = std::chrono::steady_clock;

constexpr std::chrono::milliseconds shutdown_poll_period{50};

// Returns a future of the value that `ask` passes to its callback within about a second.
template <typename Answer>
std::future<Answer> answer_to(auto&& ask) {
  auto told = std::make_shared<std::promise<Answer>>();
  auto answer = told->get_future();
  ask([told](Answer value) { told->set_value(std::move(value)); });
  return answer;
}

Leaving step(NodeId self, NodeInspector& inspector, Leaving own) {
  auto others = answer_to<std::map<NodeId, Leaving>>(
      [&](auto done) { inspector.collect_leaving(std::move(done)); });
  auto groups = answer_to<std::vector<inspect::Group>>(
      [&](auto done) { inspector.collect("", inspect::Done<inspect::Group>(std::move(done))); });
  return cluster::next_step(self, own, groups.get(), others.get());
}

}  // namespace

void await_leave(NodeId self, NodeInspector& inspector, Health& health, Milliseconds timeout) {
  const auto deadline = Clock::now() + timeout;
  bool told = false;
  Leaving own = Leaving::waiting;
  // The other nodes must see this node's claim before it queries theirs.
  for (health.set_leaving(own); own != Leaving::gone && Clock::now() < deadline;
       health.set_leaving(own)) {
    const Leaving next = step(self, inspector, own);
    if (next == Leaving::waiting && !std::exchange(told, true))
      runtime::log_info(
          "shutdown is delayed for up to {} ms, because a group would lose its quorum without this "
          "node. Start the nodes that are down",
          timeout.count());
    if (next == own || next == Leaving::waiting) std::this_thread::sleep_for(shutdown_poll_period);
    own = next;
  }
  if (own != Leaving::gone)
    runtime::log_warning(
        "stopping although other nodes are still down: a group loses its quorum until one of its "
        "nodes is started");
  health.set_leaving(Leaving::gone);
}

}  // namespace warren
