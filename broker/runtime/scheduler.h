// Scheduler: what code without sockets needs of a reactor: its turns, its timers and both clocks.
// Reactor implements it on a thread, and the simulation in simulated time.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>

#include "broker/base/check.h"
#include "broker/base/clock.h"

namespace warren::runtime {

using Task = std::move_only_function<void()>;

// What a Timer is made of. A task that was due already may run after cancel() or a later set().
class Alarm {
 public:
  virtual ~Alarm() = default;
  virtual void set(BootTime after, Task task) = 0;
  virtual void cancel() = 0;
};

class Scheduler {
 public:
  virtual ~Scheduler() = default;

  // Any thread. The tasks of one thread run in their order.
  virtual void post(Task task) = 0;
  // On the reactor. In their order, behind the handlers that are ready now.
  virtual void at_turn_end(Task task) = 0;
  virtual std::unique_ptr<Alarm> make_alarm() = 0;

  virtual BootTime now() const = 0;
  virtual std::uint64_t wall_ms() const = 0;  // since 1970; it may jump
};

}  // namespace warren::runtime
