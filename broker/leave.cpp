#include "broker/leave.h"

#include <chrono>
#include <future>
#include <map>
#include <thread>
#include <utility>
#include <vector>

#include "broker/cluster/departure.h"
#include "broker/runtime/log.h"

namespace warren {

namespace {

using cluster::Leaving;
using Clock = std::chrono::steady_clock;

constexpr std::chrono::milliseconds ask_every{50};

// What `ask` hands to its argument, which it does within a second or so.
template <typename Answer>
std::future<Answer> answer_to(auto&& ask) {
  auto told = std::make_shared<std::promise<Answer>>();
  auto answer = told->get_future();
  ask([told](Answer value) { told->set_value(std::move(value)); });
  return answer;
}

Leaving step(NodeInspector& inspector, Leaving own) {
  auto others = answer_to<std::map<NodeId, Leaving>>(
      [&](auto done) { inspector.collect_leaving(std::move(done)); });
  auto groups = answer_to<std::vector<inspect::Group>>(
      [&](auto done) { inspector.collect("", inspect::Done<inspect::Group>(std::move(done))); });
  return cluster::next_step(inspector.self_id(), own, groups.get(), others.get());
}

}  // namespace

void await_leave(NodeInspector& inspector, Milliseconds patience) {
  const auto deadline = Clock::now() + patience;
  bool told = false;
  Leaving own = Leaving::waiting;
  // The others must hear of a claim before this node asks what they claim.
  for (inspector.own().set_leaving(own); own != Leaving::gone && Clock::now() < deadline;
       inspector.own().set_leaving(own)) {
    const Leaving next = step(inspector, own);
    if (next == Leaving::waiting && !std::exchange(told, true))
      runtime::log_info(
          "without this node a group would have no majority: it serves for up to {} ms more, until "
          "the others are back",
          patience.count());
    if (next == own || next == Leaving::waiting) std::this_thread::sleep_for(ask_every);
    own = next;
  }
  if (own != Leaving::gone)
    runtime::log_warning("the others are not back in time: a group has no majority from now on");
  inspector.own().set_leaving(Leaving::gone);
}

}  // namespace warren
