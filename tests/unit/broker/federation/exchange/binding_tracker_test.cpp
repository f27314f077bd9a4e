#include "broker/federation/exchange/binding_tracker.h"

#include <gtest/gtest.h>

#include <random>

namespace warren::federation {

namespace {

UpstreamBinding keyed(const std::string& key) {
  return {key, {}};
}

// "+a-b" is a bind of a, and then an unbind of b. The commands succeed.
std::string send_due(BindingTracker& tracker) {
  std::string text;
  for (const BindingCommand& command : tracker.take(100)) {
    text += (command.is_bind ? "+" : "-") + command.binding.routing_key;
    tracker.on_done(command);
  }
  return text;
}

}  // namespace

TEST(BindingTracker, OnlyTheFirstAndTheLastDestinationCauseACommand) {
  BindingTracker tracker;
  tracker.add(keyed("a"));
  EXPECT_EQ(send_due(tracker), "+a");
  tracker.add(keyed("a"));
  tracker.remove(keyed("a"));
  EXPECT_FALSE(tracker.has_due());
  tracker.remove(keyed("a"));
  tracker.add(keyed("b"));
  EXPECT_EQ(send_due(tracker), "+b-a");
}

TEST(BindingTracker, ABindingThatWasNeverSentLeavesNothingBehind) {
  BindingTracker tracker;
  tracker.add(keyed("a"));
  tracker.remove(keyed("a"));
  EXPECT_FALSE(tracker.has_due());
}

TEST(BindingTracker, OnlyAnExistingExchangeGetsUnbinds) {
  for (const bool is_new : {false, true}) {
    BindingTracker tracker;
    tracker.add(keyed("a"));
    tracker.add(keyed("b"));
    send_due(tracker);
    tracker.remove(keyed("a"));
    is_new ? tracker.start_empty() : tracker.start_unknown();
    EXPECT_EQ(send_due(tracker), is_new ? "+b" : "+b-a");
  }
}

TEST(BindingTracker, RefreshesReachEveryBindingInTurn) {
  BindingTracker tracker;
  for (const char* key : {"", "b", "c"})
    tracker.add(keyed(key));
  send_due(tracker);
  tracker.refresh(2);
  EXPECT_EQ(send_due(tracker), "+b+c");
  tracker.refresh(2);
  EXPECT_EQ(send_due(tracker), "++b");
}

TEST(BindingTracker, RefusedBindsAreRetriedOneAtATimeUntilOneSucceeds) {
  BindingTracker tracker;
  for (const char* key : {"a", "b", "c"})
    tracker.add(keyed(key));
  for (const BindingCommand& command : tracker.take(3))
    tracker.on_refused(command, "no");
  EXPECT_FALSE(tracker.has_due());
  tracker.retry_refused();
  const auto retried = tracker.take(3);
  ASSERT_EQ(retried.size(), 1u);
  tracker.on_refused(retried.front(), "still no");
  EXPECT_EQ(tracker.refusal(), "still no");
  tracker.remove(keyed("a"));
  EXPECT_EQ(tracker.refused_count(), 2u);
  tracker.retry_refused();
  EXPECT_EQ(send_due(tracker), "+b-a");
  EXPECT_EQ(send_due(tracker), "+c");
  EXPECT_EQ(tracker.refused_count(), 0u);
}

TEST(BindingTracker, TheUpstreamConvergesDespiteChangesDuringFailedBatches) {
  for (unsigned seed = 0; seed < 200; ++seed) {
    std::mt19937 random(seed);
    BindingTracker tracker;
    std::multiset<std::string> downstream;
    std::set<std::string> upstream;
    const auto change = [&] {
      const std::string key = std::to_string(random() % 4);
      if (const auto found = downstream.find(key); found != downstream.end() && random() % 3 > 0) {
        downstream.erase(found);
        tracker.remove(keyed(key));
      } else {
        downstream.insert(key);
        tracker.add(keyed(key));
      }
    };
    for (int round = 0; round < 30 || tracker.has_due(); ++round) {
      const auto batch = tracker.take(3);
      for (unsigned changes = round < 30 ? random() % 4 : 0; changes > 0; --changes)
        change();
      const bool fails = round < 30 && random() % 2 == 0;
      for (const BindingCommand& command : batch) {
        const bool arrives = !fails || random() % 2 == 0;
        if (arrives && command.is_bind) upstream.insert(command.binding.routing_key);
        if (arrives && !command.is_bind) upstream.erase(command.binding.routing_key);
        fails ? tracker.put_back(command) : tracker.on_done(command);
      }
    }
    EXPECT_EQ(upstream, std::set(downstream.begin(), downstream.end())) << "seed " << seed;
  }
}

}  // namespace warren::federation
