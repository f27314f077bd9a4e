#include "broker/perf/options.h"

#include <gtest/gtest.h>
#include <unistd.h>

#include "broker/perf/cpu.h"
#include "broker/perf/run.h"

namespace warren::perf {
namespace {

TEST(Options, ReadUris) {
  const auto full = parse_uri("amqp://us%40er:p%3Aw@host:5673/v%2Fh");
  ASSERT_TRUE(full) << full.error();
  EXPECT_EQ(full->account.user, "us@er");
  EXPECT_EQ(full->account.password, "p:w");
  EXPECT_EQ(full->host, "host");
  EXPECT_EQ(full->port, 5673);
  EXPECT_EQ(full->vhost, "v/h");
  const auto least = parse_uri("amqp://");
  ASSERT_TRUE(least);
  EXPECT_EQ(least->host, "localhost");
  EXPECT_EQ(least->port, 5672);
  EXPECT_EQ(least->account.user + ":" + least->account.password, "guest:guest");
  EXPECT_EQ(least->vhost, "/");
  EXPECT_FALSE(parse_uri("host:5672"));
  EXPECT_FALSE(parse_uri("amqp://host:many/"));
}

TEST(Options, ReadIpv6Addresses) {
  EXPECT_EQ(parse_uri("amqp://[::1]").value().host, "::1");
  EXPECT_EQ(parse_uri("amqp://a:b@[::1]:5673/v").value().host, "::1");
  EXPECT_EQ(parse_uri("amqp://[::1]:5673").value().port, 5673);
}

TEST(Options, NameQueuesInTurn) {
  Options options;
  EXPECT_EQ(options.queue_name(3), "warren-perf");
  options.queues = 2;
  EXPECT_EQ(options.queue_name(3), "warren-perf-1");
}

TEST(Options, ChooseThePortOfTheProtocol) {
  Options options;
  options.uris = {parse_uri("amqp://a:1").value(), parse_uri("amqps://b").value()};
  EXPECT_EQ(options.client_uri(0).port, 1);
  options.protocol = Protocol::mqtt;
  EXPECT_EQ(options.client_uri(0).port, 1883);
  options.protocol = Protocol::stomp;
  EXPECT_EQ(options.client_uri(1).port, 61614);
  options.ports = {7, 8};
  EXPECT_EQ(options.client_uri(3).host, "b");
  EXPECT_EQ(options.client_uri(3).port, 8);
}

TEST(Cpu, ReadsThisProcessAndNamesAMissingOne) {
  EXPECT_GE(cpu_microseconds({getpid()}).value_or(-1), 0);
  EXPECT_EQ(cpu_microseconds({}).value_or(-1), 0);
  const auto missing = cpu_microseconds({1 << 30});
  ASSERT_FALSE(missing);
  EXPECT_TRUE(missing.error().contains("1073741824"));
}

TEST(Report, IsOneLineOrJson) {
  Options options;
  Outcome outcome;
  outcome.seconds = 2;
  outcome.published = 1000;
  outcome.consumed = 900;
  EXPECT_EQ(report(options, outcome), "2.0 s: published 500/s, consumed 450/s");
  options.json = true;
  EXPECT_TRUE(report(options, outcome).contains(R"("consumed_per_second":450.0)"));
}

TEST(Run, SaysWhichBrokerDoesNotAnswer) {
  Options options;
  options.uris = {{.host = "127.0.0.1", .port = 1}};
  const auto outcome = run(options);
  ASSERT_FALSE(outcome);
  EXPECT_EQ(outcome.error(), "127.0.0.1:1: Connection refused");
}

}  // namespace
}  // namespace warren::perf
