#include "broker/ctl/backup/throttle.h"

#include <algorithm>
#include <thread>

#include "broker/ctl/progress.h"

namespace warren::ctl::backup {

// It takes two readings to see traffic, so the second follows soon.
Throttle::Throttle(const Options& options)
    : options_(options), percent_(options.number("--share", default_percent)) {
  watch_clients();
  has_traffic_ = false;
  next_watch_ = Clock::now() + std::chrono::milliseconds(100);
}

void Throttle::rest() {
  if (is_suspended_ || percent_ == 100) return;
  // A longer step has waited for something, such as an election.
  const auto worked =
      std::min<Clock::duration>(Clock::now() - working_since_, std::chrono::milliseconds(500));
  if (Clock::now() >= next_watch_) watch_clients();
  if (has_traffic_) std::this_thread::sleep_for(worked * (100 - percent_) / percent_);
  working_since_ = Clock::now();
}

void Throttle::suspend(bool suspended) {
  is_suspended_ = suspended;
  working_since_ = Clock::now();
}

// The listing is slow in a large cluster, and is then requested less often.
void Throttle::watch_clients() {
  const Clock::time_point began = Clock::now();
  const boost::json::value vhosts = peek(options_, "/api/vhosts");
  std::int64_t traffic = 0;
  for (const boost::json::value& vhost : items_of(vhosts))
    traffic += integer_of(at(vhost, "message_stats.publish")) +
               integer_of(at(vhost, "message_stats.deliver_get"));
  has_traffic_ = std::exchange(traffic_, traffic) != traffic || !vhosts.is_array();
  next_watch_ =
      began + std::clamp<Clock::duration>((Clock::now() - began) * 50, std::chrono::seconds(1),
                                          std::chrono::seconds(10));
}

}  // namespace warren::ctl::backup
