#include "broker/auth_backends/server_status.h"

#include <gtest/gtest.h>

namespace warren::auth_backends {

namespace {

TEST(AuthServerStatus, AnOutageEndsWithAnAnswerOrWithoutFurtherFailures) {
  using std::chrono::seconds;
  ServerStatus status("http");
  status.record_failure("first", seconds(10));
  status.record_failure("second", seconds(50));
  EXPECT_EQ(status.outage(seconds(100)).value().duration, seconds(90));
  EXPECT_EQ(status.outage(seconds(100)).value().problem, "second");
  EXPECT_FALSE(status.outage(seconds(110)));
  status.record_failure("third", seconds(200));
  EXPECT_EQ(status.outage(seconds(201)).value().duration, seconds(1));
  status.record_answer();
  EXPECT_FALSE(status.outage(seconds(201)));
  EXPECT_EQ(status.failures(), 3u);
}

}  // namespace

}  // namespace warren::auth_backends
