#include "broker/failover_test/verdict/verdict.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

namespace warren::failover_test {

namespace {

constexpr Time notable_own_delay{100};

Time median_of(std::vector<Time> times) {
  if (times.empty()) return Time(0);
  std::ranges::sort(times);
  return (times[(times.size() - 1) / 2] + times[times.size() / 2]) / 2;
}

Pause median_of(const std::vector<Round>& rounds, Pause Pauses::* kind) {
  std::vector<Time> confirms, deliveries;
  for (const Round& round : rounds) {
    confirms.push_back((round.pauses.*kind).confirms);
    deliveries.push_back((round.pauses.*kind).deliveries);
  }
  return {median_of(std::move(confirms)), median_of(std::move(deliveries))};
}

std::vector<std::string> violations_of(const Verdict& verdict, std::optional<Time> max_pause) {
  std::vector<std::string> found;
  const auto check_count = [&](std::uint64_t count, std::string_view what) {
    if (count > 0) found.push_back(fmt::format("{}: {}", what, count));
  };
  check_count(verdict.counts.lost, "confirmed messages that were lost");
  check_count(verdict.counts.unflagged_duplicates, "duplicates without the redelivered flag");
  check_count(verdict.counts.reordered, "messages that were delivered out of order");
  check_count(verdict.counts.unexpected, "deliveries of messages that the test did not publish");
  const auto check_pause = [&](Time pause, std::string_view what) {
    if (max_pause && pause > *max_pause)
      found.push_back(fmt::format("{} paused for {} ms, and --max-pause allows {} ms", what,
                                  pause.count(), max_pause->count()));
  };
  check_pause(verdict.longest.confirms, "confirms");
  check_pause(verdict.longest.deliveries, "deliveries");
  return found;
}

std::vector<std::string> warnings_of(const Measurements& measurements) {
  std::vector<std::string> found;
  for (std::size_t number = 1; const Round& round : measurements.rounds) {
    const std::string when = round.node ? fmt::format("in round {}, ", number++) : "";
    if (round.is_undisturbed)
      found.push_back(when + "the fault disturbed no client: check that its command has an effect");
    if (round.queues_led == 0)
      found.push_back(when + "the faulty node led none of the test's queues");
    if (round.other_disconnects > 0)
      found.push_back(fmt::format("{}connections that clients of the other nodes lost: {}", when,
                                  round.other_disconnects));
    if (round.own_delay >= notable_own_delay)
      found.push_back(fmt::format("{}this process did not run for {}, which can lengthen a pause",
                                  when, seconds_text(round.own_delay)));
  }
  if (!measurements.leftover_queues.empty())
    found.push_back(fmt::format("these queues could not be deleted, and will expire: {}",
                                fmt::join(measurements.leftover_queues, ", ")));
  return found;
}

}  // namespace

Verdict judge(const Measurements& measurements, std::optional<Time> max_pause) {
  Verdict verdict;
  for (const Round& round : measurements.rounds) {
    verdict.counts += round.counts;
    verdict.longest = longer_of(verdict.longest, round.pauses.longest);
    verdict.longest_reconnecting =
        longer_of(verdict.longest_reconnecting, round.pauses.reconnecting);
  }
  verdict.median = median_of(measurements.rounds, &Pauses::longest);
  verdict.median_reconnecting = median_of(measurements.rounds, &Pauses::reconnecting);
  verdict.warnings = warnings_of(measurements);
  verdict.problems = violations_of(verdict, max_pause);
  const bool has_failed = !verdict.problems.empty();
  if (measurements.abort)
    verdict.problems.push_back(measurements.abort->text);
  else if (verdict.counts.confirmed == 0)
    verdict.problems.emplace_back("no message was confirmed");
  else if (verdict.counts.unverified > 0)
    verdict.problems.emplace_back("not all confirmed messages were checked");
  using enum Verdict::Outcome;
  verdict.outcome = has_failed ? failed : verdict.problems.empty() ? passed : incomplete;
  return verdict;
}

}  // namespace warren::failover_test
