#include "broker/auth_backends/login_limiter.h"

#include <gtest/gtest.h>

namespace warren::auth_backends {

namespace {

using namespace std::chrono_literals;

class FailedLogins : public testing::Test {
 protected:
  // Returns whether the password was checked.
  bool tries(const std::string& password, const std::string& user = "anna") {
    const auto attempt = LoginLimiter::attempt_of(user, "10.0.0.1", password);
    if (!limiter_.admit(attempt, now_)) return false;
    limiter_.record(attempt, password == "right");
    return true;
  }

  LoginLimiter limiter_{{.failures = 2, .window = 10s}};
  BootTime now_{};
};

TEST_F(FailedLogins, RefusedAttemptsDoNotProlongTheWait) {
  EXPECT_TRUE(tries("a") && tries("b"));
  for (; now_ < 10s; now_ += 1s)
    EXPECT_FALSE(tries("right"));
  EXPECT_TRUE(tries("right"));
  EXPECT_EQ(limiter_.sources(), 0u);
}

TEST_F(FailedLogins, NeitherASuccessNorAnotherSpellingGivesMoreGuesses) {
  EXPECT_TRUE(tries("a") && tries("right") && tries("b"));
  EXPECT_FALSE(tries("c", " Anna"));
  EXPECT_TRUE(tries("c", "bob"));
}

TEST_F(FailedLogins, ARepeatedPasswordSlowsOnlyItself) {
  EXPECT_TRUE(tries("old") && tries("old"));
  EXPECT_FALSE(tries("old"));
  EXPECT_TRUE(tries("right"));
  now_ += 5s;
  EXPECT_TRUE(tries("old"));
  EXPECT_FALSE(tries("old"));
}

TEST_F(FailedLogins, PendingLoginsCountOnceForEachPassword) {
  const auto begins = [&](const char* password) {
    return limiter_.admit(LoginLimiter::attempt_of("anna", "", password), now_);
  };
  for (int i = 0; i < 1000; ++i)
    ASSERT_TRUE(begins("right"));
  EXPECT_TRUE(begins("a"));
  EXPECT_FALSE(begins("b"));
}

TEST_F(FailedLogins, AFullTableForgetsTheLeastRecentSource) {
  EXPECT_TRUE(tries("a") && tries("b"));
  for (std::size_t i = 0; i < LoginLimiter::max_limited_sources + 10; ++i) {
    ASSERT_TRUE(tries("a", std::to_string(i)));
    ASSERT_FALSE(i % 1024 == 0 && tries("c"));
  }
  EXPECT_EQ(limiter_.sources(), LoginLimiter::max_limited_sources);
}

}  // namespace

}  // namespace warren::auth_backends
