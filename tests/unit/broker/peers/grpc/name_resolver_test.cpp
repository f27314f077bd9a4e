#include "broker/peers/grpc/name_resolver.h"

#include <gtest/gtest.h>

#include <condition_variable>
#include <future>
#include <map>
#include <mutex>
#include <semaphore>

#include "tests/support/no_new_threads.h"

namespace warren::peers {
namespace {

using namespace std::chrono_literals;
using Target = std::optional<std::string>;

// Each lookup blocks until the test answers it, by its number from 1.
class NameServer {
 public:
  LookupResult look_up() {
    std::unique_lock lock(mutex_);
    const int number = ++lookups_;
    wake_.notify_all();
    wake_.wait(lock, [&] { return closed_ || answers_.contains(number); });
    return answers_[number];
  }
  void answer(int number, LookupResult result) {
    const std::lock_guard lock(mutex_);
    answers_[number] = std::move(result);
    wake_.notify_all();
  }
  bool has_lookups(int count, std::chrono::milliseconds within) {
    std::unique_lock lock(mutex_);
    return wake_.wait_for(lock, within, [&] { return lookups_ >= count; });
  }
  void close() {
    const std::lock_guard lock(mutex_);
    closed_ = true;
    wake_.notify_all();
  }

 private:
  std::mutex mutex_;
  std::condition_variable wake_;
  std::map<int, LookupResult> answers_;
  int lookups_ = 0;
  bool closed_ = false;
};

class NameResolverTest : public testing::Test {
 protected:
  ~NameResolverTest() override { server->close(); }

  std::future<Target> resolve(std::chrono::milliseconds time_limit) {
    const auto told = std::make_shared<std::promise<Target>>();
    names.resolve("host:25672", time_limit,
                  [told](const Target& found) { told->set_value(found); });
    return told->get_future();
  }
  void learn(int number, std::vector<std::string> hosts) {
    names.refresh("host:25672");
    server->answer(number, {std::move(hosts)});
    changes.acquire();
  }

  std::shared_ptr<NameServer> server = std::make_shared<NameServer>();
  std::counting_semaphore<> changes{0};
  NameResolver names{[this] { changes.release(); },
                     [server = server](const std::string&) { return server->look_up(); }};
};

TEST_F(NameResolverTest, IpAddressesNeedNoLookup) {
  EXPECT_EQ(names.known("10.0.0.7:25672"), "ipv4:10.0.0.7:25672");
  EXPECT_EQ(names.known("[fd00::7]:25672"), "ipv6:[fd00::7]:25672");
  EXPECT_EQ(names.known("[fe80::7%lo]:25672"), "ipv6:[fe80::7%25lo]:25672");
  names.refresh("[fd00::7]:25672");
  EXPECT_FALSE(server->has_lookups(1, 50ms));
}

TEST_F(NameResolverTest, BothAddressFamiliesShareOneTarget) {
  learn(1, {"fd00::7", "10.0.0.7"});
  EXPECT_EQ(names.known("host:1"), "ipv6:[fd00::7]:1,[::ffff:10.0.0.7]:1");
}

TEST_F(NameResolverTest, ALookupThatOutlastsItsQueryServesTheNextOne) {
  EXPECT_EQ(resolve(10ms).get(), std::nullopt);
  server->answer(1, {{"10.0.0.7"}});
  changes.acquire();
  EXPECT_EQ(resolve(1h).get(), "ipv4:10.0.0.7:25672") << "without waiting for the second lookup";
}

TEST_F(NameResolverTest, AQueryWaitsForTheFirstAnswer) {
  auto found = resolve(1h);
  EXPECT_EQ(found.wait_for(200ms), std::future_status::timeout);
  server->answer(1, {{"10.0.0.7"}});
  EXPECT_EQ(found.get(), "ipv4:10.0.0.7:25672");
}

TEST_F(NameResolverTest, KeepsTheLastAddressWhileTheNameServerFails) {
  learn(1, {"10.0.0.7"});
  server->answer(2, {{}, "no answer", true});
  EXPECT_EQ(resolve(1h).get(), "ipv4:10.0.0.7:25672");
}

TEST_F(NameResolverTest, FollowsANameThatMovesOrIsDeleted) {
  learn(1, {"10.0.0.7"});
  learn(2, {"10.0.0.8"});
  EXPECT_EQ(names.known("host:1"), "ipv4:10.0.0.8:1");
  learn(3, {});
  EXPECT_EQ(names.known("host:1"), std::nullopt);
}

TEST_F(NameResolverTest, ALookupThatHangsIsOvertakenAndItsLateAnswerIgnored) {
  do
    names.refresh("host:25672");
  while (!server->has_lookups(2, 100ms));
  server->answer(2, {{"10.0.0.8"}});
  changes.acquire();
  server->answer(1, {{"10.0.0.7"}});
  EXPECT_FALSE(changes.try_acquire_for(100ms));
  EXPECT_EQ(names.known("host:1"), "ipv4:10.0.0.8:1");
}

TEST_F(NameResolverTest, StopsWithoutWaitingForALookup) {
  auto found = resolve(1h);
  names.stop();
  EXPECT_EQ(found.get(), std::nullopt);
  EXPECT_EQ(resolve(1h).get(), std::nullopt);
}

TEST_F(NameResolverTest, AQueryFailsWithoutAThreadAndCanBeRepeated) {
  server->answer(1, {{"10.0.0.7"}});
  {
    const NoNewThreads limit;
    EXPECT_EQ(resolve(10ms).get(), std::nullopt);
  }
  EXPECT_EQ(resolve(1h).get(), "ipv4:10.0.0.7:25672");
}

}  // namespace
}  // namespace warren::peers
