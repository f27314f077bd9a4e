#include "broker/bucket/pooled_bucket.h"

#include <signal.h>

#include <latch>
#include <semaphore>

#include "tests/unit/broker/bucket/bucket_calls.h"

namespace warren::bucket {
namespace {

constexpr std::chrono::seconds long_enough{30};

// Runs `on_get` for each get.
struct ScriptedReads : BlockingBucket {
  explicit ScriptedReads(std::function<void(const Call&)> script) : on_get(std::move(script)) {}
  Result<void> put(const std::string&, std::string_view, const Call&) override { return {}; }
  Result<std::string> get(const std::string& name, const Call& call) override {
    on_get(call);
    return name;
  }
  Result<Page> list(const std::string&, const std::string&, const Call&) override { return Page(); }
  Result<void> remove(const std::vector<std::string>&, const Call&) override { return {}; }

  std::function<void(const Call&)> on_get;
};

std::unique_ptr<PooledBucket> reading_with(std::function<void(const Call&)> on_get,
                                           PoolTimes times = {}) {
  return std::make_unique<PooledBucket>("test:", std::make_shared<ScriptedReads>(std::move(on_get)),
                                        times);
}

// Ignores cancellation, as a system call on a hung mount does.
struct HungMount {
  std::counting_semaphore<> entered{0};
  std::latch recovered{1};
};

auto hanging_on(const std::shared_ptr<HungMount>& mount) {
  return [mount](const Call&) {
    mount->entered.release();
    mount->recovered.wait();
  };
}

TEST(PooledBucket, ClosingFailsRunningAndWaitingRequestsAlthoughTheyHang) {
  const auto mount = std::make_shared<HungMount>();
  auto bucket = reading_with(hanging_on(mount));
  const std::vector<Pending<std::string>> requests(WorkerPool::max_threads + 3);
  for (const auto& request : requests)
    bucket->get("a", request.callback());
  for (std::size_t i = 0; i < WorkerPool::max_threads; ++i)
    ASSERT_TRUE(mount->entered.try_acquire_for(long_enough));
  bucket.reset();
  EXPECT_FALSE(mount->entered.try_acquire());
  for (const auto& request : requests)
    EXPECT_THAT(error_of(request.wait()).text, HasSubstr("cancelled"));
  mount->recovered.count_down();
}

TEST(PooledBucket, HungRequestsFailAndTakeFewThreadsUntilTheMountRecovers) {
  const auto mount = std::make_shared<HungMount>();
  const auto bucket = reading_with(hanging_on(mount), {.patience = Milliseconds(20)});
  // On a busy machine, some time out before they get a thread.
  for (std::size_t hung = 0; hung < WorkerPool::max_hung_requests;
       hung += mount->entered.try_acquire_for(Milliseconds(500)) ? 1 : 0)
    ASSERT_THAT(error_of(get(*bucket, "a")).text, HasSubstr("does not answer in time"));
  EXPECT_THAT(error_of(put(*bucket, "a")).text, HasSubstr("does not answer in time"));
  mount->recovered.count_down();
  const Deadline end = Deadline::clock::now() + long_enough;
  while (!put(*bucket, "a"))
    ASSERT_LT(Deadline::clock::now(), end);
}

TEST(PooledBucket, WorkThatAnnouncesItsDurationOutlastsThePatience) {
  const auto bucket = reading_with(
      [](const Call& call) {
        call.expect(long_enough);
        std::this_thread::sleep_for(Milliseconds(700));
      },
      {.patience = Milliseconds(500)});
  EXPECT_EQ(get(*bucket, "a"), "a");
}

TEST(PooledBucket, ACallbackMayDropTheBucket) {
  std::shared_ptr<Bucket> bucket = reading_with([](const Call&) {});
  const Pending<std::string> request;
  bucket->get("a", [&bucket, done = request.callback()](Result<std::string> result) {
    bucket.reset();
    done(std::move(result));
  });
  EXPECT_EQ(request.wait(), "a");
}

TEST(PooledBucket, ThreadsTakeNoSignalAndEndWhenIdle) {
  std::promise<void> ended;
  const auto bucket = reading_with(
      [&ended](const Call&) {
        sigset_t blocked;
        pthread_sigmask(SIG_BLOCK, nullptr, &blocked);
        for (const int signal : {SIGTERM, SIGINT, SIGHUP, SIGPIPE})
          EXPECT_TRUE(sigismember(&blocked, signal));
        EXPECT_FALSE(sigismember(&blocked, SIGSEGV));
        ended.set_value_at_thread_exit();
      },
      {.idle_lifetime = Milliseconds(1)});
  const std::future<void> has_ended = ended.get_future();
  ASSERT_TRUE(get(*bucket, "a"));
  EXPECT_EQ(has_ended.wait_for(long_enough), std::future_status::ready);
  EXPECT_TRUE(put(*bucket, "a"));
}

}  // namespace
}  // namespace warren::bucket
