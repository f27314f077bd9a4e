#include "broker/auth_backends/limited_backend.h"

#include <gtest/gtest.h>

#include <deque>
#include <map>

#include "broker/auth_backends/refusal.h"

namespace warren::auth_backends {

namespace {

// Accepts the passwords that start with "valid".
struct QueuedServer final : auth::Backend {
  void authenticate(const auth::Credentials& credentials, const net::ConnectionInfo&,
                    auth::LoginCallback done) override {
    ++requests;
    pending.emplace_back(credentials.password, std::move(done));
    if (answers_at_once) answer();
  }
  bool is_hanging() const override { return hangs; }

  void answer() {
    const auto [password, done] = std::move(pending.back());
    pending.pop_back();
    if (fails) return done(outage("down"));
    done(password.starts_with("valid") ? Result<auth::Identity>() : refusal("wrong"));
  }

  std::deque<std::pair<std::string, auth::LoginCallback>> pending;
  int requests = 0;
  bool answers_at_once = false, fails = false, hangs = false;
};

class WaitingLogins : public testing::Test {
 protected:
  using Counts = std::map<int, int>;

  void begin(const std::string& prefix, int count, const std::string& user = "device") {
    for (int i = 0; i < count; ++i)
      limited_->authenticate({user, prefix + std::to_string(i)}, {}, [this](const auto& result) {
        ++by_code_[result ? 200 : static_cast<int>(result.error().code)];
      });
  }
  Counts finish() {
    while (!server_->pending.empty()) {
      EXPECT_LE(server_->pending.size(), 10u);
      server_->answer();
    }
    return std::exchange(by_code_, {});
  }

  const std::shared_ptr<QueuedServer> server_ = std::make_shared<QueuedServer>();
  const std::shared_ptr<auth::Backend> limited_ =
      make_limited_backend({server_}, {.failures = 10, .window = std::chrono::hours(1)});
  Counts by_code_;
};

TEST_F(WaitingLogins, AllValidPasswordsAreAccepted) {
  begin("valid", 100);
  EXPECT_EQ(finish(), (Counts{{200, 100}}));
}

TEST_F(WaitingLogins, ParallelGuessesGainNothing) {
  begin("guess", 100);
  begin("valid", 1);
  EXPECT_EQ(finish(), (Counts{{403, 101}}));
  EXPECT_EQ(server_->requests, 10);
}

TEST_F(WaitingLogins, AnOutageLocksNobodyOut) {
  server_->fails = true;
  begin("valid", 40);
  EXPECT_EQ(finish(), (Counts{{541, 40}}));
  server_->fails = false;
  begin("valid-other", 40);
  EXPECT_EQ(finish(), (Counts{{200, 40}}));
}

TEST_F(WaitingLogins, ATimeoutEndsTheWait) {
  begin("valid", 40);
  server_->fails = server_->hangs = true;
  EXPECT_EQ(finish(), (Counts{{541, 40}}));
  EXPECT_EQ(server_->requests, 10);
}

TEST_F(WaitingLogins, AFullQueueAffectsOnlyItsSource) {
  const std::string long_password = "valid" + std::string(60'000, 'x');
  begin(long_password, 100);
  const int overflow = by_code_[541];
  EXPECT_GT(overflow, 0);
  begin(long_password, 11, "other");
  server_->answers_at_once = true;
  while (!server_->pending.empty())
    server_->answer();
  EXPECT_EQ(by_code_, (Counts{{200, 111 - overflow}, {541, overflow}}));
}

}  // namespace

}  // namespace warren::auth_backends
