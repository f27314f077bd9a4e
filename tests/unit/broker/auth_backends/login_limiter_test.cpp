#include "broker/auth_backends/login_limiter.h"

#include <gtest/gtest.h>

namespace warren::auth_backends {

namespace {

using namespace std::chrono_literals;
using Admission = LoginLimiter::Admission;
using Outcome = LoginLimiter::Outcome;

class FailedLogins : public testing::Test {
 protected:
  // Returns whether the password was checked.
  bool tries(const std::string& password, const std::string& user = "anna") {
    const auto attempt = LoginLimiter::attempt_of(user, "10.0.0.1", password);
    if (limiter_.admit(attempt, now_) != Admission::check) return false;
    limiter_.record(attempt, password == "right" ? Outcome::accepted : Outcome::rejected, now_);
    return true;
  }
  Admission begins(const char* password) {
    return limiter_.admit(LoginLimiter::attempt_of("anna", "", password), now_);
  }
  void ends(const char* password, Outcome outcome) {
    limiter_.record(LoginLimiter::attempt_of("anna", "", password), outcome, now_);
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
  for (int i = 0; i < 1000; ++i)
    ASSERT_EQ(begins("right"), Admission::check);
  EXPECT_EQ(begins("a"), Admission::check);
  EXPECT_EQ(begins("b"), Admission::wait);
  ends("right", Outcome::accepted);
  EXPECT_EQ(begins("b"), Admission::check);
  ends("a", Outcome::rejected);
  EXPECT_EQ(begins("c"), Admission::wait);
  ends("b", Outcome::rejected_in_outage);
  EXPECT_EQ(begins("c"), Admission::refuse);
}

TEST_F(FailedLogins, AnOutageNeitherCountsNorClearsAGuess) {
  for (const char* password : {"a", "b", "c"}) {
    ASSERT_EQ(begins(password), Admission::check);
    ends(password, Outcome::unchecked);
  }
  EXPECT_EQ(limiter_.sources(), 0u);
  for (const char* password : {"a", "b"})
    for (const Outcome outcome : {Outcome::rejected, Outcome::unchecked}) {
      ASSERT_EQ(begins(password), Admission::check);
      ends(password, outcome);
    }
  EXPECT_EQ(begins("c"), Admission::refuse);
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
