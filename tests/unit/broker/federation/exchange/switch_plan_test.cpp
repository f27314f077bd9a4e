#include "broker/federation/exchange/switch_plan.h"

#include <gtest/gtest.h>

#include <map>
#include <set>

namespace warren::federation {

namespace {

enum class Bound : std::uint8_t { partly, completely, with_stale_bindings };
using ExchangesAtUpstream = std::map<Letter, Bound>;

bool loses_no_message(const ExchangesAtUpstream& exchanges) {
  for (const auto& [letter, bound] : exchanges)
    if (bound != Bound::partly) return true;
  return false;
}

// Runs a switch, and returns every state in which a crash could leave the upstream.
std::vector<ExchangesAtUpstream> states_of_switch(ExchangesAtUpstream exchanges) {
  std::vector<ExchangesAtUpstream> states;
  for (const auto [action, letter] :
       plan_switch({exchanges.contains(Letter::a), exchanges.contains(Letter::b)})) {
    EXPECT_EQ(exchanges.contains(letter), action != SwitchStep::Action::create);
    if (action == SwitchStep::Action::create) {
      exchanges[letter] = Bound::partly;
      states.push_back(exchanges);
      exchanges[letter] = Bound::completely;
    } else if (action == SwitchStep::Action::adopt) {
      exchanges[letter] = Bound::with_stale_bindings;
    } else {
      exchanges.erase(letter);
    }
    states.push_back(exchanges);
  }
  return states;
}

}  // namespace

TEST(SwitchPlan, TheFirstExchangeIsB) {
  EXPECT_EQ(plan_switch({}), (std::vector<SwitchStep>{{SwitchStep::Action::create, Letter::b}}));
}

TEST(SwitchPlan, NoSeriesOfCrashesLeavesAGapOrAStaleBinding) {
  std::vector<ExchangesAtUpstream> to_visit{{{Letter::a, Bound::with_stale_bindings}},
                                            {{Letter::b, Bound::with_stale_bindings}}};
  std::set<ExchangesAtUpstream> seen;
  while (!to_visit.empty()) {
    const ExchangesAtUpstream start = to_visit.back();
    to_visit.pop_back();
    const auto states = states_of_switch(start);
    ASSERT_EQ(states.back().size(), 1u);
    EXPECT_EQ(states.back().begin()->second, Bound::completely);
    for (const ExchangesAtUpstream& state : states) {
      EXPECT_TRUE(loses_no_message(state));
      if (seen.insert(state).second) to_visit.push_back(state);
    }
  }
  EXPECT_TRUE(seen.contains({{Letter::a, Bound::partly}, {Letter::b, Bound::completely}}));
  EXPECT_TRUE(seen.contains({{Letter::a, Bound::completely}, {Letter::b, Bound::partly}}));
}

TEST(SwitchPlan, ARepairKeepsTheExchangeThatExists) {
  using Steps = std::vector<SwitchStep>;
  EXPECT_EQ(plan_repair({.has_a = true}), (Steps{{SwitchStep::Action::adopt, Letter::a}}));
  EXPECT_EQ(plan_repair({.has_b = true}), (Steps{{SwitchStep::Action::adopt, Letter::b}}));
  EXPECT_EQ(plan_repair({}), plan_switch({}));
  EXPECT_EQ(plan_repair({true, true}), plan_switch({true, true}));
}

}  // namespace warren::federation
