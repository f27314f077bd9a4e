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

catalog::Tables tables_with(const catalog::PutParameter& put) {
  catalog::Tables tables;
  tables.parameters.put({put.vhost, put.component, put.name, put.value});
  return tables;
}

TEST_F(SessionStoreTest, ASharedSessionEndsLocallyBeforeItsRemovalIsCommitted) {
  const auto [key, put] = SessionStore().create(empty, {"ann", {"ann", "secret"}, 100});
  EXPECT_FALSE((put.name + put.value).contains(key) || put.value.contains("secret"));
  const catalog::Snapshot shared(tables_with(put));
  EXPECT_TRUE(store.find(shared, key, 0));
  store.end(shared, key);
  EXPECT_FALSE(store.find(shared, key, 0));
  store.on_removed(shared, put.name);
  EXPECT_EQ(store.ended(), SessionStore::Names{put.name}) << "this catalog still has it";

  SessionStore restarted;
  restarted.add_ended({put.name, "another parameter"});
  EXPECT_EQ(restarted.ended(), store.ended());
  EXPECT_FALSE(restarted.find(shared, key, 0));
  restarted.on_removed(empty, put.name);
  EXPECT_TRUE(restarted.ended().empty());
}

TEST_F(SessionStoreTest, AnEndedSessionDoesNotReturnIfItIsSharedLate) {
  const auto [key, put] =
      store.create(empty, {"ann", {"ann", "secret"}, 100}, SessionStore::Sharing::intended);
  store.end(empty, key);
  EXPECT_FALSE(store.find(catalog::Snapshot(tables_with(put)), key, 0));
  EXPECT_EQ(store.ended(), SessionStore::Names{put.name});
}

TEST_F(SessionStoreTest, ASessionThatWasNeverSharedLeavesNothingToRemove) {
  const std::string ann = sign_in("ann", 100), bob = sign_in("bob", 100);
  store.end_sessions_of(empty, "ann");
  EXPECT_FALSE(store.find(empty, ann, 0));
  EXPECT_TRUE(store.find(empty, bob, 0));
  EXPECT_TRUE(store.ended().empty());
}

TEST_F(SessionStoreTest, ASessionDoesNotReturnWithItsPassword) {
  const auto with_password = [](const char* hash) {
    catalog::Tables tables;
    tables.users.put({"ann", hash});
    return tables;
  };
  const catalog::Snapshot first(with_password("first")), second(with_password("second"));
  const std::string key = store.create(first, {"ann", {"ann", "secret"}, 100, CatalogIndex(1)}).key;
  EXPECT_TRUE(store.find(first, key, 0));
  EXPECT_FALSE(store.find(second, key, 0));
  EXPECT_FALSE(store.find(first, key, 0));
}

}  // namespace
}  // namespace warren::http
