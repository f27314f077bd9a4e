#include "broker/protocols/http/web/session_store.h"

#include <gtest/gtest.h>

#include <string>

namespace warren::http {
namespace {

struct SessionStoreTest : testing::Test {
  std::string sign_in(const std::string& user, std::uint64_t expires_at_ms) {
    return store.create(empty, {user, {user, "secret"}, expires_at_ms}).key;
  }

  const catalog::Snapshot empty{};
  SessionStore store;
};

TEST_F(SessionStoreTest, ASessionEndsAtItsExpiry) {
  const std::string key = sign_in("ann", 100);
  EXPECT_EQ(store.find(empty, key, 99).value().credentials, (auth::Credentials{"ann", "secret"}));
  EXPECT_FALSE(store.find(empty, key, 100));
}

TEST_F(SessionStoreTest, AUserAtTheLimitLosesTheOldestSession) {
  const std::string oldest = sign_in("ann", 100), next = sign_in("ann", 101);
  for (std::size_t i = 2; i < SessionStore::max_per_user; ++i)
    sign_in("ann", 200);
  store.make_room(empty, "ann", 0);
  EXPECT_FALSE(store.find(empty, oldest, 0));
  EXPECT_TRUE(store.find(empty, next, 0));
}

TEST_F(SessionStoreTest, AFullStoreTakesFromTheUserWithTheMostSessions) {
  const std::string only = sign_in("ann", 50), first = sign_in("bob", 100);
  sign_in("bob", 101);
  for (std::size_t i = 3; i < SessionStore::max_sessions; ++i)
    sign_in(std::to_string(i), 200);
  store.make_room(empty, "new", 0);
  EXPECT_TRUE(store.find(empty, only, 0));
  EXPECT_FALSE(store.find(empty, first, 0));
}

TEST_F(SessionStoreTest, ASharedSessionEndsLocallyBeforeItsRemovalIsCommitted) {
  const auto [key, put] = SessionStore().create(empty, {"ann", {"ann", "secret"}, 100});
  EXPECT_FALSE((put.name + put.value).contains(key) || put.value.contains("secret"));
  catalog::Tables tables;
  tables.parameters.put({put.vhost, put.component, put.name, put.value});
  const catalog::Snapshot shared(tables);
  EXPECT_TRUE(store.find(shared, key, 0));
  EXPECT_EQ(store.end(shared, key).size(), 1u);
  EXPECT_FALSE(store.find(shared, key, 0));
  EXPECT_EQ(store.make_room(shared, "bob", 0).size(), 1u) << "the removal is repeated";
}

}  // namespace
}  // namespace warren::http
