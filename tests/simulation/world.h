// World: simulated time, randomness, network and the list of what went wrong and what was tried.
// Single-threaded; everything in a run follows from its seed.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <queue>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "broker/base/clock.h"
#include "broker/base/ids.h"
#include "raft/random.h"

namespace warren::simulation {

// How often each kind of fault, and each rare path, happened. profiles.cpp names those that must.
using Tally = std::map<std::string, std::uint64_t>;

class World {
 public:
  static constexpr BootTime begin = std::chrono::seconds(1000);

  explicit World(std::uint64_t seed) : seed_(seed), random_(seed) {}

  std::uint64_t seed() const { return seed_; }
  BootTime now() const { return now_; }
  std::uint64_t draw(std::uint64_t low, std::uint64_t high) { return random_.between(low, high); }
  bool chance(std::uint64_t per_mille) { return draw(0, 999) < per_mille; }

  void at(BootTime when, std::function<void()> what);
  void after(Milliseconds delay, std::function<void()> what) { at(now_ + delay, std::move(what)); }
  void after_us(std::uint64_t us, std::function<void()> what) {
    at(now_ + std::chrono::microseconds(us), std::move(what));
  }
  // Until `when`, or a violation.
  void run_until(BootTime when);
  // Returns false if `condition` did not become true within `limit`. It is checked every 100 µs.
  bool run_until(const std::function<bool()>& condition, Milliseconds limit);

  // The network. Nodes count from 1. Each direction of a link is cut and slowed for itself.
  bool reaches(NodeId from, NodeId to) const { return !cut_.contains({from, to}); }
  bool connected(NodeId a, NodeId b) const { return reaches(a, b) && reaches(b, a); }
  void cut(NodeId from, NodeId to) { cut_.try_emplace({from, to}, Cut{now_}); }
  // As cut(), but `from` is told at once that its connections are refused.
  void reject(NodeId from, NodeId to) {
    cut_.try_emplace({from, to}, Cut{now_}).first->second.rejected_since = now_;
  }
  void mend(NodeId from, NodeId to) { cut_.erase({from, to}); }
  void mend_all() { cut_.clear(); }
  struct Cut {
    BootTime since{};
    std::optional<BootTime> rejected_since{};
  };
  // Null if the link works in that direction.
  const Cut* find_cut(NodeId from, NodeId to) const {
    const auto found = cut_.find({from, to});
    return found == cut_.end() ? nullptr : &found->second;
  }
  void slow_down(NodeId from, NodeId to, Milliseconds period) { slow_[{from, to}] = now_ + period; }
  // What a packet between two nodes takes now.
  std::uint64_t latency_us(NodeId from, NodeId to);
  // One packet, which may be lost, late, doubled or overtaken while `faulty`.
  void packet(NodeId from, NodeId to, std::function<void()> deliver);
  bool faulty = true;
  bool calm = false;  // nothing ever went wrong

  void violation(std::string what);
  // Reported at the end of the run, so that the run first shows what follows from it.
  void defer_violation(std::string what);
  void report_deferred();
  bool failed() const { return !violations_.empty(); }
  const std::vector<std::string>& violations() const { return violations_; }
  Tally tally;
  bool trace = false;
  void note(const std::string& what) const;

 private:
  struct Event {
    BootTime when;
    std::uint64_t order;
    std::function<void()> what;
    bool operator>(const Event& other) const {
      return std::pair(when, order) > std::pair(other.when, other.order);
    }
  };

  const std::uint64_t seed_;
  raft::Random random_;
  BootTime now_ = begin;
  std::uint64_t order_ = 0;
  std::priority_queue<Event, std::vector<Event>, std::greater<>> events_;
  std::map<std::pair<NodeId, NodeId>, Cut> cut_;
  std::map<std::pair<NodeId, NodeId>, BootTime> slow_;  // until then
  std::vector<std::string> violations_, deferred_;
};

}  // namespace warren::simulation
