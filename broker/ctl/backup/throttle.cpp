#include "broker/ctl/backup/throttle.h"

#include <algorithm>
#include <thread>
#include <utility>

#include "broker/ctl/progress.h"

namespace warren::ctl::backup {

namespace {

using std::chrono::milliseconds;

// New clients must be noticed soon, because the backup slows them down until then.
constexpr milliseconds idle_watch_interval{100}, busy_watch_interval{1000};
constexpr milliseconds max_watch_interval{10'000};
// A longer step has waited for something, such as an election.
constexpr milliseconds max_step{500};

std::optional<std::int64_t> count_traffic(const Options& options) {
  const boost::json::value vhosts = peek(options, "/api/vhosts");
  if (!vhosts.is_array()) return std::nullopt;
  std::int64_t traffic = 0;
  for (const boost::json::value& vhost : items_of(vhosts))
    traffic += integer_of(at(vhost, "message_stats.publish")) +
               integer_of(at(vhost, "message_stats.deliver_get"));
  return traffic;
}

}  // namespace

Throttle::Throttle(const Options& options)
    : Throttle(options.number("--share", default_percent),
               {Clock::now, [](Clock::duration time) { std::this_thread::sleep_for(time); },
                [&options] { return count_traffic(options); }}) {}

Throttle::Throttle(std::int64_t percent, Environment environment)
    : percent_(percent),
      environment_(std::move(environment)),
      traffic_(environment_.count_traffic()),
      working_since_(environment_.now()),
      next_watch_(working_since_ + idle_watch_interval) {}

void Throttle::rest() {
  if (is_suspended_ || percent_ == 100) return;
  const Clock::time_point now = environment_.now();
  const auto worked = std::min<Clock::duration>(now - working_since_, max_step);
  if (now >= next_watch_) watch_clients();
  if (has_traffic_) environment_.sleep(worked * (100 - percent_) / percent_);
  working_since_ = environment_.now();
}

void Throttle::suspend(bool suspended) {
  is_suspended_ = suspended;
  working_since_ = environment_.now();
}

// Counting is slow in a large cluster, and is then done less often.
void Throttle::watch_clients() {
  const Clock::time_point began = environment_.now();
  const auto before = std::exchange(traffic_, environment_.count_traffic());
  has_traffic_ = !traffic_ || traffic_ != before;
  const Clock::duration cost = environment_.now() - began;
  const auto interval = has_traffic_ ? std::max<Clock::duration>(cost * 50, busy_watch_interval)
                                     : std::max<Clock::duration>(cost * 15, idle_watch_interval);
  next_watch_ = began + std::min<Clock::duration>(interval, max_watch_interval);
}

}  // namespace warren::ctl::backup
