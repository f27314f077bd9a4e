// The verification of real archives is in tests/cluster.
#include "broker/node/backup/archive_verifier.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <functional>
#include <future>
#include <memory>
#include <vector>

#include "tests/support/no_new_threads.h"

namespace warren {
namespace {

// It answers only when it is destroyed, or at once if it has a refusal.
class UnreadableBucket final : public bucket::Bucket {
 public:
  UnreadableBucket(std::string refusal, std::shared_ptr<std::promise<void>> asked)
      : refusal_(std::move(refusal)), asked_(std::move(asked)) {}
  ~UnreadableBucket() override {
    for (const auto& end : open_)
      end();
  }

  void put(std::string, std::string, bucket::Finished<void>) override { ADD_FAILURE(); }
  void remove(std::vector<std::string>, bucket::Finished<void>) override { ADD_FAILURE(); }
  void get(std::string, bucket::Finished<std::string> done) override { take(done); }
  void list(std::string, std::string, bucket::Finished<bucket::Page> done) override { take(done); }

 private:
  void take(const auto& done) {
    if (asked_) std::exchange(asked_, nullptr)->set_value();
    if (!refusal_.empty()) return done(fail(ReplyCode::access_refused, refusal_));
    open_.push_back([done] { done(fail(ReplyCode::internal_error, "closed")); });
  }

  const std::string refusal_;
  std::shared_ptr<std::promise<void>> asked_;
  std::vector<std::function<void()>> open_;
};

class Verifier : public testing::Test {
 protected:
  using State = http::Verification::State;
  static constexpr std::chrono::seconds hang{60};

  Result<std::shared_ptr<bucket::Bucket>> open(const std::string& url) {
    if (url == "wrong") return fail(ReplyCode::precondition_failed, "not a URL");
    const auto promise = std::make_shared<std::promise<void>>();
    asked = promise->get_future();
    const auto opened =
        std::make_shared<UnreadableBucket>(url == "refusing" ? "access denied" : "", promise);
    last_bucket = opened;
    return opened;
  }
  http::Verification ended() {
    const auto deadline = std::chrono::steady_clock::now() + hang;
    while (verifier->latest()->state == State::running &&
           std::chrono::steady_clock::now() < deadline)
      std::this_thread::yield();
    return *verifier->latest();
  }

  std::future<void> asked;
  std::weak_ptr<bucket::Bucket> last_bucket;
  std::optional<ArchiveVerifier> verifier{std::in_place, std::bind_front(&Verifier::open, this)};
};

TEST_F(Verifier, StartsNothingForAWrongUrl) {
  EXPECT_EQ(verifier->start("wrong", {}).error().text, "not a URL");
  EXPECT_FALSE(verifier->latest());
  EXPECT_FALSE(verifier->cancel());
}

TEST_F(Verifier, RefusesWhileNoThreadCanBeStarted) {
  const NoNewThreads limit;
  EXPECT_THAT(verifier->start("silent", {}).error().text, testing::HasSubstr("no thread"));
  EXPECT_FALSE(verifier->latest());
}

TEST_F(Verifier, ReportsTheBucketsErrorAndCanRunAgain) {
  const std::uint64_t first = verifier->start("refusing", {}).value().id;
  EXPECT_EQ(ended().state, State::failed);
  EXPECT_THAT(ended().error, testing::HasSubstr("access denied"));
  EXPECT_NE(verifier->start("refusing", {}).value().id, first);
}

TEST_F(Verifier, RunsOneAtATimeUntilThatIsCancelled) {
  ASSERT_TRUE(verifier->start("silent", {}));
  ASSERT_EQ(asked.wait_for(hang), std::future_status::ready);
  EXPECT_EQ(verifier->start("refusing", {}).error().code, ReplyCode::resource_locked);
  EXPECT_TRUE(verifier->cancel());
  EXPECT_EQ(ended().state, State::failed);
  EXPECT_EQ(ended().error, "the verification was cancelled");
}

TEST_F(Verifier, EndsWithoutAnAnswerFromTheBucket) {
  ASSERT_TRUE(verifier->start("silent", {}));
  ASSERT_EQ(asked.wait_for(hang), std::future_status::ready);
  verifier.reset();
  EXPECT_TRUE(last_bucket.expired());
}

}  // namespace
}  // namespace warren
