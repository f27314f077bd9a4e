#include "broker/failover_test/runner.h"

#include <algorithm>
#include <random>
#include <utility>

#include "broker/failover_test/clients/consumer_session.h"
#include "broker/failover_test/event_loop.h"
#include "broker/failover_test/fault.h"
#include "broker/failover_test/test_queues.h"

namespace warren::failover_test {

namespace {

using namespace std::chrono_literals;

constexpr Time api_poll_interval = 500ms;
// Warren gives a node its leaders back 20 s after it has caught up.
constexpr Time max_leader_wait = 30s;
// After a heal, the round goes on until the cluster has been healthy for so long.
constexpr Time recovery_time = 1s;
// How long the queues must be silent at the end: to notice late duplicates, and to call it a loss.
constexpr Time duplicate_silence = 300ms, loss_silence = 5s;
constexpr Time expiry_margin = 10min;
// This bounds the ledger's memory. At the default rate, a day of watching stays below it.
constexpr std::uint64_t max_publishes = 250'000'000;

// The steps of one round.
class RoundRunner {
 public:
  RoundRunner(Plan& plan, EventLoop& loop, TestQueues& queues, std::size_t number)
      : plan_(plan),
        loop_(loop),
        queues_(queues),
        number_(number),
        round_{.node = plan.mode == Plan::Mode::watch
                           ? std::nullopt
                           : std::optional((number - 1) % plan.nodes.size())},
        workload_(loop.start_workload(queues.declarations(), round_.node)) {}

  // Adds the round to `rounds` if it has got as far as its fault.
  Step run(std::vector<Round>& rounds) {
    Step step = prepare();
    if (step) {
      step = measure();
      if (step) step = verify();
      round_.counts = workload_.records().ledger.counts();
      rounds.push_back(round_);
    }
    loop_.end_workload();
    return step;
  }

 private:
  Step prepare() {
    if (Step healthy = await_health(0s); !healthy) return healthy;
    if (plan_.api && number_ == 1)
      if (Step named = name_nodes(); !named) return named;
    if (!round_.node) return {};
    if (plan_.api)
      if (Step leads = await_leadership(); !leads) return leads;
    return await_health(plan_.settle);
  }

  Step measure() {
    PauseMeter& meter = workload_.records().pauses;
    const auto disconnects = [this] {
      return round_.node ? workload_.disconnects_except(*round_.node) : 0;
    };
    const std::uint64_t earlier_disconnects = disconnects();
    const std::uint64_t earlier_of_all = workload_.disconnects_except(plan_.nodes.size());
    loop_.take_own_delay();
    round_.began = loop_.now();
    meter.begin();
    const Step step = round_.node ? fail_and_recover() : watch();
    meter.end(loop_.now());
    round_.pauses = meter.pauses();
    round_.own_delay = loop_.take_own_delay();
    round_.other_disconnects = disconnects() - earlier_disconnects;
    const Pause worst = longer_of(round_.pauses.longest, round_.pauses.reconnecting);
    round_.is_undisturbed = step && round_.node && worst.confirms < plan_.duration / 2 &&
                            workload_.disconnects_except(plan_.nodes.size()) == earlier_of_all;
    return step;
  }

  // An interruption is the usual end of watching.
  Step watch() {
    loop_.announce("watching for faults; Ctrl-C ends the test with a verdict");
    const Counts& counts = workload_.records().ledger.counts();
    while (loop_.now() < round_.began + plan_.duration && !loop_.is_interrupted() &&
           counts.published < max_publishes)
      loop_.tick();
    if (counts.published >= max_publishes)
      loop_.announce(fmt::format("stopping at the limit of {} messages", max_publishes));
    // A wrapper such as timeout(1) sends its signal twice.
    for (const Time end = loop_.now() + 100ms; loop_.now() < end;)
      loop_.tick();
    loop_.accept_interruptions();
    return {};
  }

  Step fail_and_recover() {
    const std::size_t node = *round_.node;
    Fault fault(plan_, loop_, node, queues_.names()[plan_.nodes.size() + node]);
    loop_.announce(fmt::format("round {} of {}: {} {}", number_, plan_.rounds,
                               plan_.mode == Plan::Mode::drain ? "draining" : "fault on",
                               plan_.nodes[node].name));
    workload_.allow_return(false);
    Step step = fault.cause();
    if (step) step = loop_.wait(plan_.duration);
    round_.healed = loop_.now();
    workload_.records().pauses.heal(round_.healed);
    workload_.allow_return(true);
    Step healed = fault.heal();
    if (!healed && !step) healed.error().text = step.error().text + "; " + healed.error().text;
    if (!healed) return healed;
    return step ? await_health(recovery_time) : step;
  }

  // As EventLoop::await, but it fails as soon as one of the queues turns out to be gone.
  Step await(std::string_view goal, Time timeout, const std::function<std::string()>& problem) {
    std::optional<std::size_t> deleted;
    Time next_check{0};
    const Step step = loop_.await(goal, timeout, [&] {
      if (loop_.now() >= next_check && workload_.is_refused_with(no_such_queue)) {
        deleted = queues_.find_deleted();
        next_check = loop_.now() + api_poll_interval;
      }
      return deleted ? std::string() : problem();
    });
    if (!deleted) return step;
    workload_.records().ledger.lose_queue(*deleted);
    return std::unexpected(
        Abort{Abort::Cause::unreachable,
              fmt::format("the queue '{}' no longer exists", queues_.names()[*deleted])});
  }

  // Waits until the clients, and the HTTP API if there is one, have seen no problem for `steady`.
  Step await_health(Time steady) {
    const Time began = loop_.now();
    Time last_problem_at = began, next_poll = began;
    std::string api_problem, last_problem = "the cluster has not been healthy for long enough";
    return await("a healthy cluster", plan_.timeout + steady, [&]() -> std::string {
      if (plan_.api && loop_.now() >= next_poll) {
        api_problem = loop_.in_background(plan_.api->check_health);
        next_poll = loop_.now() + api_poll_interval;
      }
      std::string problem = workload_.health_problem(began);
      if (problem.empty()) problem = api_problem;
      if (problem.empty()) return loop_.now() - last_problem_at >= steady ? "" : last_problem;
      last_problem_at = loop_.now();
      return last_problem = problem;
    });
  }

  std::expected<QueuePlacement, std::string> locate(std::size_t queue) {
    return loop_.in_background([&] { return plan_.api->locate(queues_.names()[queue]); });
  }

  // Learns which node is behind each address, from where its consumer is.
  Step name_nodes() {
    std::vector<std::string> names;
    const Step found = loop_.await("the HTTP API to list the test's consumers", plan_.timeout, [&] {
      auto placement = locate(0);
      names.clear();
      for (std::size_t node = 0; placement && node < plan_.nodes.size(); ++node)
        names.push_back(placement->consumer_nodes[consumer_tag(node)]);
      if (placement && std::ranges::count(names, "") == 0) return std::string();
      (void)loop_.wait(api_poll_interval);
      return placement ? std::string("some are missing") : placement.error();
    });
    if (!found) return found;
    for (std::size_t node = 0; node < names.size(); ++node) {
      const auto first =
          static_cast<std::size_t>(std::ranges::find(names, names[node]) - names.begin());
      if (first != node)
        return std::unexpected(Abort{
            Abort::Cause::unreachable,
            fmt::format("{} and {} both lead to node {}. Give one AMQP URI for each node, without "
                        "a load balancer",
                        plan_.nodes[first].uri.redacted(), plan_.nodes[node].uri.redacted(),
                        names[node])});
    }
    for (std::size_t node = 0; node < names.size(); ++node)
      plan_.nodes[node].name = names[node];
    return {};
  }

  // A policy may place the leaders elsewhere. The round then goes ahead, with a warning.
  Step await_leadership() {
    const std::string& name = plan_.nodes[*round_.node].name;
    const Time deadline = loop_.now() + std::min(plan_.timeout, max_leader_wait);
    for (bool has_announced = false;;) {
      round_.queues_led = 0;
      for (std::size_t queue = 0; queue < plan_.nodes.size(); ++queue)
        if (const auto placement = locate(queue)) *round_.queues_led += placement->leader == name;
      if (round_.queues_led != 0 || loop_.now() > deadline) return {};
      if (!std::exchange(has_announced, true))
        loop_.announce(fmt::format("waiting until {} leads a queue", name));
      if (Step waited = loop_.wait(api_poll_interval); !waited) return waited;
    }
  }

  // Consumes what is left. A message counts as lost only once the brokers say that the queues are
  // empty; otherwise the test is incomplete.
  Step verify() {
    loop_.announce("checking that every confirmed message arrives");
    workload_.finish();
    Records& records = workload_.records();
    const Counts& counts = records.ledger.counts();
    Time silent_since = loop_.now();
    const auto problem = [&]() -> std::string {
      const bool is_settled = records.awaiting_confirm == 0 && workload_.all_connected();
      silent_since = is_settled ? std::max(silent_since, records.last_delivery) : loop_.now();
      if (!workload_.all_connected()) return "not all clients can connect";
      if (!is_settled) return fmt::format("{} messages get no confirm", records.awaiting_confirm);
      const Time silence = loop_.now() - silent_since;
      if (silence < (counts.unverified == 0 ? duplicate_silence : loss_silence))
        return fmt::format("{} confirmed messages have not arrived", counts.unverified);
      return counts.unverified == 0 ? "" : why_not_empty();
    };
    // A large backlog may take longer than one timeout.
    for (;;) {
      const std::uint64_t before = counts.unverified;
      const Step step = await("the last messages", plan_.timeout + loss_silence, problem);
      if (step) records.ledger.close();
      if (step || step.error().cause != Abort::Cause::timed_out || counts.unverified >= before)
        return step;
    }
  }

  std::string why_not_empty() {
    Records& records = workload_.records();
    const std::uint64_t deliveries = records.deliveries;
    for (std::size_t queue = 0; queue < queues_.names().size(); ++queue)
      if (std::string why = queues_.why_not_empty(queue, records.consumers[queue]); !why.empty()) {
        (void)loop_.wait(api_poll_interval);
        return why;
      }
    return deliveries == records.deliveries ? "" : "messages are still arriving";
  }

  Plan& plan_;
  EventLoop& loop_;
  TestQueues& queues_;
  const std::size_t number_;
  Round round_;
  Workload& workload_;
};

const char* mode_name(Plan::Mode mode) {
  return mode == Plan::Mode::watch ? "watch" : mode == Plan::Mode::fault ? "fault" : "drain";
}

// A backlog queue is unused for a whole round, which has no more waits than this.
Time queue_expiry(const Plan& plan) {
  constexpr int max_waits = 8;
  return std::min<Time>(plan.duration + plan.settle + max_waits * plan.timeout + expiry_margin,
                        std::chrono::days(7));
}

}  // namespace

Measurements run_test(Plan plan) {
  Measurements measurements{.mode = mode_name(plan.mode)};
  EventLoop loop(plan, measurements.timeline);
  const std::uint32_t test_id = std::random_device()();
  for (std::size_t number = 1; number <= plan.rounds && !measurements.abort; ++number) {
    TestQueues queues(loop, fmt::format("failover-test.{:08x}.{}", test_id, number), plan.timeout,
                      queue_expiry(plan));
    Step step = queues.declare();
    if (step) step = RoundRunner(plan, loop, queues, number).run(measurements.rounds);
    if (!step) measurements.abort = step.error();
    std::ranges::move(queues.remove(), std::back_inserter(measurements.leftover_queues));
  }
  for (const Node& node : plan.nodes)
    measurements.nodes.push_back(node.name);
  return measurements;
}

}  // namespace warren::failover_test
