#include "broker/auth_backends/worker_pool.h"

#include <gtest/gtest.h>

#include <future>

namespace warren::auth_backends {

namespace {

TEST(AuthWorkerPool, ARequestThatWaitedTooLongIsDenied) {
  const auto pool = std::make_shared<WorkerPool>("test", 1, Milliseconds(0));
  std::promise<bool> allowed;
  pool->decide([](Deadline) { return true; }, [&](bool answer) { allowed.set_value(answer); });
  EXPECT_FALSE(allowed.get_future().get());
  pool->stop();
}

TEST(AuthWorkerPool, AFullPoolRefusesAndStopDestroysTheCallbacks) {
  const auto pool = std::make_shared<WorkerPool>("test", 0, Milliseconds(1000));
  const auto refused = std::make_shared<int>(0);
  for (std::size_t i = 0; i < WorkerPool::max_waiting_requests + 3; ++i)
    pool->submit<int>([](Deadline) { return 1; },
                      [refused](const Result<int>& result) { *refused += !result; });
  pool->stop();
  EXPECT_EQ(*refused, 3);
  EXPECT_EQ(refused.use_count(), 1);
}

}  // namespace

}  // namespace warren::auth_backends
