// CleaningBacklog: the streams that wait for a node's cleaner, in the order of their reports, and
// those whose passes keep failing. Pure: time is an argument.
#pragma once

#include <cstddef>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "broker/base/clock.h"
#include "broker/base/ids.h"

namespace warren::service {

class CleaningBacklog {
 public:
  // A failover can end a pass or two, so fewer failures are not reported.
  static constexpr unsigned stuck_failures = 3;

  // Leaders report a stream that is due once in every `interval`.
  explicit CleaningBacklog(Milliseconds interval) : interval_(interval) {}

  // Ignores a stream that waits already, or that has failed too recently.
  void add(QueueId stream, BootTime now);
  std::optional<QueueId> take();
  std::size_t size() const { return waiting_.size(); }
  bool contains(QueueId stream) const { return waiting_.contains(stream); }

  // Each further failure doubles the delay, up to 64 intervals. Returns true if the stream has
  // become stuck.
  bool on_failed(QueueId stream, std::string problem, BootTime now);
  // Returns true if the stream was stuck.
  bool forget(QueueId stream);
  // Forgets the failures of streams that are not reported any more: another node leads them, or
  // they are gone.
  void expire(BootTime now);
  bool has_failures() const { return !failures_.empty(); }
  std::size_t stuck_streams() const;
  std::string problem() const;  // of a stuck stream, or empty

 private:
  struct Failure {
    unsigned count = 0;
    std::string problem;
    BootTime retry_at{}, reported_at{};
  };

  const Milliseconds interval_;
  std::deque<QueueId> order_;
  std::set<QueueId> waiting_;
  std::map<QueueId, Failure> failures_;
};

}  // namespace warren::service
