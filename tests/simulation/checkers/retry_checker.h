// RetryChecker: what comes back to a queue with a delayed retry is handed to nobody before its
// time, is ready soon after it, before whatever came behind it, and dies at once where it failed
// too often, whoever leads. By the log's time; `timed.h` watches that one. One for a run.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <tuple>

#include "broker/queue/dispatch/dispatcher.h"
#include "broker/queue/effects.h"
#include "broker/queue/state/machine.h"
#include "tests/simulation/world.h"

namespace warren::simulation {

class RetryChecker {
 public:
  explicit RetryChecker(World& world) : world_(world) {}

  // A replica whose replicated time went from `before` to `after` by these entries.
  void on_applied(GroupId group, const queue::Effects& effects, const queue::Machine& machine,
                  Stamp before, Stamp after);
  // As its leader sees it, at that replicated time.
  struct LedGroup {
    GroupId group;
    const queue::Machine& machine;
    const queue::Dispatcher& dispatcher;
    Stamp now;
  };
  void on_handout(const LedGroup& led, const queue::Delivery& delivery);
  void look(const LedGroup& led);

 private:
  struct Waiting {
    QueueId queue;
    Ordinal ordinal;
    Stamp due;
    bool handed_out = false;  // since then
    CheckoutId last_before_overdue{};
  };
  void on_returned(GroupId group, const queue::MessageRef& ref, const queue::QueueRecord& record,
                   Stamp before, Stamp after);
  void check_place(const LedGroup& led, const queue::QueueRecord& record, Ordinal ordinal,
                   CheckoutId checkout);

  World& world_;
  std::map<std::tuple<GroupId, QueueId, Ordinal>, Waiting> waiting_;
  std::set<std::tuple<GroupId, QueueId, Ordinal>> ended_early_;  // by an operator
};

}  // namespace warren::simulation
