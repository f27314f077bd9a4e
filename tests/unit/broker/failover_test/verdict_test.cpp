#include "broker/failover_test/verdict/verdict.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "broker/failover_test/output/html_report.h"
#include "broker/failover_test/output/live_timeline.h"
#include "broker/failover_test/output/summary.h"

namespace warren::failover_test {
namespace {

using testing::HasSubstr;
using testing::Not;
using enum Verdict::Outcome;

Measurements with_delivery_pauses(std::initializer_list<int> pauses_ms) {
  Measurements all{.mode = "fault", .nodes = {"<node>"}};
  for (const int ms : pauses_ms)
    all.rounds.push_back(
        {.node = 0,
         .counts = {.confirmed = 100},
         .pauses = {.longest = {Time(10), Time(ms)}, .reconnecting = {Time(9000), Time(9000)}}});
  return all;
}

TEST(Verdict, GivesTheLongestAndTheMedianPause) {
  const Verdict verdict = judge(with_delivery_pauses({300, 900, 100, 200, 400}), std::nullopt);
  EXPECT_EQ(verdict.outcome, passed);
  EXPECT_EQ(verdict.counts.confirmed, 500);
  EXPECT_EQ(verdict.longest.deliveries, Time(900));
  EXPECT_EQ(verdict.median.deliveries, Time(300));
  EXPECT_EQ(judge(with_delivery_pauses({100, 200}), std::nullopt).median.deliveries, Time(150));
}

TEST(Verdict, MaxPauseLimitsEveryRoundButNotTheReconnectingClients) {
  const Measurements all = with_delivery_pauses({100, 900, 100});
  EXPECT_EQ(judge(all, Time(900)).outcome, passed);
  EXPECT_EQ(judge(all, Time(899)).outcome, failed);
  EXPECT_EQ(judge(all, Time(9)).problems.size(), 2);
}

TEST(Verdict, FailsOnlyForWhatAtLeastOnceDeliveryForbids) {
  const auto outcome_with = [](std::uint64_t Counts::* count) {
    Measurements all = with_delivery_pauses({100, 100});
    all.rounds[0].counts.*count = 1;
    return judge(all, std::nullopt).outcome;
  };
  for (const auto count :
       {&Counts::lost, &Counts::unflagged_duplicates, &Counts::reordered, &Counts::unexpected})
    EXPECT_EQ(outcome_with(count), failed);
  for (const auto count : {&Counts::resent_duplicates, &Counts::flagged_duplicates,
                           &Counts::flagged_first_deliveries, &Counts::nacked})
    EXPECT_EQ(outcome_with(count), passed);
  EXPECT_EQ(outcome_with(&Counts::unverified), incomplete);
}

TEST(Verdict, AnAbortedOrEmptyTestNeverPasses) {
  EXPECT_EQ(judge({}, std::nullopt).outcome, incomplete);
  Measurements all = with_delivery_pauses({100});
  all.abort = Abort{Abort::Cause::timed_out, "timed out"};
  EXPECT_EQ(conclusion(judge(all, std::nullopt)), "INCOMPLETE: timed out.");
  all.rounds[0].counts.lost = 2;
  EXPECT_EQ(conclusion(judge(all, std::nullopt)),
            "FAILED: confirmed messages that were lost: 2; timed out.");
}

TEST(Verdict, WarnsAboutWhatWeakensTheMeasurement) {
  Measurements all = with_delivery_pauses({100});
  EXPECT_TRUE(judge(all, std::nullopt).warnings.empty());
  all.rounds[0].queues_led = 0;
  all.rounds[0].own_delay = Time(500);
  all.rounds[0].other_disconnects = 1;
  all.rounds[0].is_undisturbed = true;
  all.leftover_queues = {"q"};
  EXPECT_EQ(judge(all, std::nullopt).warnings.size(), 5);
}

TEST(Timeline, StaysBoundedAndKeepsTheSumsAndThePeak) {
  Timeline timeline;
  for (int index = 1; index <= 20000; ++index)
    timeline.add(Sample{.end = index * sample_length,
                        .confirms = 1,
                        .pause = {.confirms = Time(index == 777 ? 900 : 10)}});
  EXPECT_LE(timeline.samples().size(), Timeline::max_samples);
  std::uint64_t confirms = 0;
  Pause peak;
  for (const Sample& sample : timeline.samples()) {
    confirms += sample.confirms;
    peak = longer_of(peak, sample.pause);
  }
  EXPECT_EQ(confirms, 20000);
  EXPECT_EQ(peak.confirms, Time(900));
}

TEST(LiveTimeline, ALogGetsEveryPauseButFewSteadyRowsAndNoControlCharacters) {
  LiveTimeline live(3, false);
  std::string log;
  for (int index = 1; index <= 80; ++index)
    log += live.add(Sample{
        index * sample_length, sample_length, 90, 90, {Time(10), Time(index == 43 ? 200 : 10)}, 3});
  EXPECT_EQ(log,
            "    1.0 s  ##########   900/s  ##########   900/s  3 of 3\n"
            "    5.0 s  ##########   900/s  ##.#######   900/s  3 of 3\n"
            "    6.0 s  ##########   900/s  ##########   900/s  3 of 3\n");
}

TEST(HtmlReport, EscapesWhatTheBrokerSaid) {
  Measurements all = with_delivery_pauses({100});
  all.timeline.add(Sample{.end = Time(100)});
  all.timeline.add(Event{Time(0), "<script>"});
  const std::string html = html_report(all, judge(all, std::nullopt), Time(500));
  EXPECT_THAT(html, HasSubstr("<svg"));
  for (const char* text : {"<script>", "<node>", "nan", "inf"})
    EXPECT_THAT(html, Not(HasSubstr(text)));
}

}  // namespace
}  // namespace warren::failover_test
