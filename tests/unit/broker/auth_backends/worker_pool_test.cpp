#include "broker/auth_backends/worker_pool.h"

#include <gtest/gtest.h>

#include <future>

#include "broker/auth_backends/host_lookup.h"
#include "tests/support/no_new_threads.h"

namespace warren::auth_backends {

namespace {

TEST(AuthWorkerPool, ARequestThatWaitedTooLongIsAnOutage) {
  const auto pool = std::make_shared<WorkerPool>("test", 1, Milliseconds(0));
  std::promise<auth::Decision> decided;
  pool->decide([](Deadline) { return true; },
               [&](auth::Decision answer) { decided.set_value(answer); });
  EXPECT_EQ(decided.get_future().get(), auth::Decision::unavailable);
  pool->stop();
}

TEST(AuthWorkerPool, ACallThatIgnoresItsDeadlineDelaysNoAnswer) {
  const auto status = std::make_shared<ServerStatus>("ldap");
  const auto pool = std::make_shared<WorkerPool>("test", 1, Milliseconds(20), status);
  std::promise<void> release;
  const auto hang = [released = release.get_future().share()](Deadline) {
    released.wait();
    return true;
  };
  std::promise<auth::Decision> running, queued;
  pool->decide(hang, [&](auth::Decision answer) { running.set_value(answer); });
  pool->decide(hang, [&](auth::Decision answer) { queued.set_value(answer); });
  EXPECT_EQ(running.get_future().get(), auth::Decision::unavailable);
  EXPECT_EQ(queued.get_future().get(), auth::Decision::unavailable);
  EXPECT_TRUE(pool->is_hanging());
  EXPECT_EQ(status->failures(), 2u);
  release.set_value();  // a second answer would throw
  pool->stop();
}

TEST(AuthWorkerPool, AFullPoolRefusesAndStopDestroysTheCallbacks) {
  const auto pool = std::make_shared<WorkerPool>("test", 0, std::chrono::hours(1));
  const auto refused = std::make_shared<int>(0);
  for (std::size_t i = 0; i < WorkerPool::max_waiting_requests + 3; ++i)
    pool->submit<int>([](Deadline) { return 1; },
                      [refused](const Result<int>& result) { *refused += !result; });
  pool->stop();
  EXPECT_EQ(*refused, 3);
  EXPECT_EQ(refused.use_count(), 1);
}

TEST(AuthWorkerPool, ARequestIsAnOutageWhileNoThreadCanBeStarted) {
  const auto pool = std::make_shared<WorkerPool>("test", 1, std::chrono::hours(1));
  std::promise<auth::Decision> refused, allowed;
  {
    const NoNewThreads limit;
    pool->decide([](Deadline) { return true; },
                 [&](auth::Decision answer) { refused.set_value(answer); });
  }
  EXPECT_EQ(refused.get_future().get(), auth::Decision::unavailable);
  pool->decide([](Deadline) { return true; },
               [&](auth::Decision answer) { allowed.set_value(answer); });
  EXPECT_EQ(allowed.get_future().get(), auth::decision_of(true));
  pool->stop();
}

TEST(HostLookup, IsAnOutageWhileNoThreadCanBeStarted) {
  const Deadline deadline = Deadline::clock::now() + std::chrono::hours(1);
  {
    const NoNewThreads limit;
    EXPECT_TRUE(is_outage(look_up_host("localhost", 1, deadline)));
  }
  EXPECT_TRUE(look_up_host("localhost", 1, deadline));
}

}  // namespace

}  // namespace warren::auth_backends
