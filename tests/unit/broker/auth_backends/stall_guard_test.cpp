#include "broker/auth_backends/stall_guard.h"

#include <gtest/gtest.h>

#include <atomic>
#include <future>

#include "broker/auth/chain.h"
#include "broker/auth_backends/refusal.h"

namespace warren::auth_backends {

namespace {

class AuthStallGuard : public testing::Test {
 protected:
  struct First final : auth::Backend {
    void authenticate(const auth::Credentials&, const net::ConnectionInfo&,
                      auth::LoginCallback done) override {
      waiting.push_back(std::move(done));
    }
    bool is_hanging() const override { return has_timed_out; }
    std::vector<auth::LoginCallback> waiting;
    bool has_timed_out = false;
  };
  struct Second final : auth::Backend {
    void authenticate(const auth::Credentials&, const net::ConnectionInfo&,
                      auth::LoginCallback done) override {
      ++requests;
      done(auth::Identity{"second"});
    }
    std::atomic<int> requests = 0;
  };

  ~AuthStallGuard() override { chain_.stop(); }

  std::future<std::string> log_in(const std::string& user) {
    const auto name = std::make_shared<std::promise<std::string>>();
    std::future<std::string> future = name->get_future();
    chain_.authenticate({user, "secret"}, {}, [name](const Result<auth::Identity>& identity) {
      name->set_value(identity->name);
    });
    return future;
  }
  std::string log_in(const std::string& user, const Result<auth::Identity>& first_answer) {
    std::future<std::string> name = log_in(user);
    first_->waiting.back()(first_answer);
    return name.get();
  }

  const std::shared_ptr<First> first_ = std::make_shared<First>();
  const std::shared_ptr<Second> second_ = std::make_shared<Second>();
  const auth::Chain chain_{
      std::vector<std::shared_ptr<auth::Backend>>{make_stall_guard(first_), second_}};
};

TEST_F(AuthStallGuard, BeforeATimeoutOnlyALoginThatWasRefusedMovesOn) {
  log_in("own", auth::Identity{"first"});
  log_in("unanswered", outage("down"));
  log_in("other", refusal("unknown"));
  second_->requests = 0;
  for (const char* user : {"own", "unanswered", "new"})
    log_in(user);
  EXPECT_EQ(log_in("other").get(), "second");
  first_->waiting.back()(refusal("unknown"));
  EXPECT_EQ(second_->requests.load(), 1);
}

TEST_F(AuthStallGuard, AfterATimeoutOnlyALoginThatWasAcceptedWaits) {
  log_in("own", auth::Identity{"first"});
  first_->has_timed_out = true;
  EXPECT_EQ(log_in("own", auth::Identity{"first"}), "first");
  EXPECT_EQ(log_in("new", auth::Identity{"first"}), "second");
  EXPECT_EQ(log_in("new", auth::Identity{"first"}), "first");
}

}  // namespace

}  // namespace warren::auth_backends
