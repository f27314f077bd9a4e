#include "broker/service/access/permissions.h"

#include <gtest/gtest.h>

#include "broker/catalog/catalog.h"

namespace warren::service {
namespace {

class PermissionsTest : public testing::Test {
 protected:
  PermissionsTest() {
    catalog::Found found;
    found.cluster_id = 1;
    found.nodes.push_back({"node1", NodeId{1}, DiskId{1}, "127.0.0.1:1"});
    apply(found);
    apply(catalog::PutUser{"u", "h", "a", {}});
    permissions_.set("u", "/", index_);
  }
  void apply(const catalog::Command& command) { catalog_.apply(++index_, command, Stamp{0}); }
  void permit(const std::string& configure, const std::string& write, const std::string& read) {
    apply(catalog::PutPermission{"/", "u", configure, write, read});
  }
  bool may(Access access, Resource resource, std::string_view name) {
    return permissions_.check(*catalog_.snapshot(), access, resource, name).has_value();
  }

  catalog::Catalog catalog_;
  CatalogIndex index_;
  Permissions permissions_;
};

TEST_F(PermissionsTest, EachAccessHasItsPattern) {
  permit("^a$", "b", ".*");
  EXPECT_TRUE(may(Access::configure, Resource::queue, "a"));
  EXPECT_FALSE(may(Access::configure, Resource::queue, "ab"));
  EXPECT_TRUE(may(Access::write, Resource::queue, "abc"));
  EXPECT_FALSE(may(Access::write, Resource::queue, "ac"));
  EXPECT_TRUE(may(Access::read, Resource::queue, "anything"));
}

TEST_F(PermissionsTest, AGrantForAGroupOrATransactionalIdOpensNothingElse) {
  permit("", "", "^(a:kafka-group|b:kafka-transaction|c|d:kafka-group:not-kafka)$");
  std::vector<std::pair<Resource, std::string>> allowed;
  for (const std::string first : {"a", "b", "c", "d"})
    for (const char* suffix : {"", ":kafka-group", ":kafka-transaction", ":kafka-group:not-kafka"})
      for (const Resource resource :
           {Resource::queue, Resource::exchange, Resource::kafka_group, Resource::transactional_id})
        if (may(Access::read, resource, first + suffix))
          allowed.emplace_back(resource, first + suffix);
  EXPECT_EQ(allowed, (decltype(allowed){{Resource::kafka_group, "a"},
                                        {Resource::transactional_id, "b"},
                                        {Resource::queue, "c"},
                                        {Resource::exchange, "c"},
                                        {Resource::queue, "d:kafka-group"},
                                        {Resource::exchange, "d:kafka-group"}}));
}

TEST_F(PermissionsTest, APrefixCoversGroupsAndTransactionalIds) {
  permit("", "", R"(^team-a\.)");
  EXPECT_TRUE(may(Access::read, Resource::kafka_group, "team-a.g"));
  EXPECT_TRUE(may(Access::read, Resource::transactional_id, "team-a.t"));
  EXPECT_TRUE(may(Access::read, Resource::queue, "team-a.g:kafka-group"));
  EXPECT_FALSE(may(Access::read, Resource::kafka_group, "team-b.g"));
}

TEST_F(PermissionsTest, APatternThatMatchesASuffixByChanceGrantsNothing) {
  for (const char* pattern :
       {"kafka", ".*transaction.*", "-group$", "^(?!billing$)", "^billing."}) {
    permit("", "", pattern);
    EXPECT_FALSE(may(Access::read, Resource::kafka_group, "billing")) << pattern;
    EXPECT_FALSE(may(Access::read, Resource::transactional_id, "billing")) << pattern;
  }
  for (const char* pattern :
       {":kafka-", "^billing:", "^(billing_.*|billing:.*)$", "bill", "^(?!orders$)"}) {
    permit("", "", pattern);
    EXPECT_TRUE(may(Access::read, Resource::kafka_group, "billing")) << pattern;
    EXPECT_TRUE(may(Access::read, Resource::transactional_id, "billing")) << pattern;
  }
}

TEST_F(PermissionsTest, TheVersionChangesOnlyWithPermissionsThatTheClientUses) {
  permit(".*", ".*", ".*");
  std::uint64_t last = permissions_.version(*catalog_.snapshot());
  const auto changes = [&](const catalog::Command& command) {
    EXPECT_TRUE(permissions_.check_bind(*catalog_.snapshot(), "amq.topic", "key"));
    apply(command);
    const std::uint64_t version = permissions_.version(*catalog_.snapshot());
    return std::exchange(last, version) != version;
  };
  EXPECT_FALSE(changes(catalog::PutUser{"other", "h", "a", {}}));
  EXPECT_FALSE(changes(catalog::PutTopicPermission{"/", "other", "amq.topic", "", ""}));
  EXPECT_TRUE(changes(catalog::PutTopicPermission{"/", "u", "amq.topic", "", "k"}));
  EXPECT_TRUE(changes(catalog::PutTopicPermission{"/", "u", "amq.topic", "", "ke"}));
  EXPECT_TRUE(changes(catalog::DeletePermission{"/", "u"}));
}

TEST_F(PermissionsTest, AGrantThatOutlastsItsVersionCausesAnotherCheck) {
  const std::uint64_t checked = permissions_.version(*catalog_.snapshot());
  permissions_.recheck_since(checked);
  EXPECT_EQ(permissions_.version(*catalog_.snapshot()), checked);
  permit("a", "b", "c");
  const std::uint64_t changed = permissions_.version(*catalog_.snapshot());
  permissions_.recheck_since(checked);
  EXPECT_NE(permissions_.version(*catalog_.snapshot()), changed);
}

TEST_F(PermissionsTest, ThoseOfALaterUserOfTheSameNameDoNotCount) {
  apply(catalog::DeleteUser{"u"});
  apply(catalog::PutUser{"u", "h", "a", {}});
  permit(".*", ".*", ".*");
  EXPECT_FALSE(may(Access::write, Resource::queue, "a"));
}

TEST_F(PermissionsTest, ThoseInALaterVhostOfTheSameNameDoNotCount) {
  apply(catalog::DeleteVhost{"/"});
  apply(catalog::PutVhost{"/", ""});
  permit(".*", ".*", ".*");
  EXPECT_FALSE(may(Access::configure, Resource::queue, "a"));
}

TEST_F(PermissionsTest, TheEmptyPatternMatchesNothingButTheEmptyName) {
  permit("", "", "");
  EXPECT_FALSE(may(Access::write, Resource::queue, "a"));
  EXPECT_TRUE(may(Access::write, Resource::queue, ""));
}

TEST_F(PermissionsTest, AnyOfTheThreeIsEnoughToSee) {
  auto may_see = [&](std::string_view name) {
    return permissions_.check_any(*catalog_.snapshot(), Resource::queue, name);
  };
  permit("^c$", "^w$", "^r$");
  for (std::string_view name : {"c", "w", "r"})
    EXPECT_TRUE(may_see(name)) << name;
  const Result<void> refused = may_see("another");
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().text, "access to queue 'another' in vhost '/' refused for user 'u'");
}

TEST_F(PermissionsTest, TheDefaultExchangeIsAmqDefault) {
  permit("", "^amq\\.default$", "");
  EXPECT_TRUE(may(Access::write, Resource::exchange, ""));
}

TEST_F(PermissionsTest, AChangeCountsAtOnce) {
  permit(".*", "x", ".*");
  EXPECT_FALSE(may(Access::write, Resource::queue, "q"));
  permit(".*", "q", ".*");
  EXPECT_TRUE(may(Access::write, Resource::queue, "q"));
  apply(catalog::DeletePermission{"/", "u"});
  EXPECT_FALSE(may(Access::write, Resource::queue, "q"));
}

TEST_F(PermissionsTest, TopicsAreCheckedWhereAnExchangeHasPermissionsForTheUser) {
  const auto may_publish = [&](std::string_view exchange, std::string_view key,
                               std::vector<std::string> copies = {}) {
    return permissions_.check_publish(*catalog_.snapshot(), exchange, key, copies);
  };
  EXPECT_TRUE(may_publish("amq.topic", "anything"));
  apply(catalog::PutTopicPermission{"/", "u", "amq.topic", "^{username}\\.", "^read\\."});
  apply(catalog::PutTopicPermission{"/", "u", "amq.direct", "^$", "^$"});
  EXPECT_TRUE(may_publish("amq.topic", "u.news"));
  EXPECT_TRUE(may_publish("amq.direct", "anything")) << "not a topic exchange";
  EXPECT_TRUE(may_publish("nowhere", "anything"));
  EXPECT_FALSE(may_publish("amq.topic", "u.news", {"v.news"}));
  const Result<void> refused = may_publish("amq.topic", "v.news");
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().code, ReplyCode::access_refused);
  EXPECT_EQ(refused.error().text,
            "write access to topic 'v.news' in exchange 'amq.topic' in vhost '/' refused for "
            "user 'u'");
  EXPECT_TRUE(permissions_.check_bind(*catalog_.snapshot(), "amq.topic", "read.x"));
  EXPECT_FALSE(permissions_.check_bind(*catalog_.snapshot(), "amq.topic", "u.x"));
}

TEST_F(PermissionsTest, AUsersNameIsNoExpressionInATopicPermission) {
  apply(catalog::PutUser{".*", "h", "a", {}});
  apply(catalog::PutTopicPermission{"/", ".*", "amq.topic", "^{username}$", ""});
  permissions_.set(".*", "/", index_);
  EXPECT_TRUE(permissions_.check_publish(*catalog_.snapshot(), "amq.topic", ".*", {}));
  EXPECT_FALSE(permissions_.check_publish(*catalog_.snapshot(), "amq.topic", "other", {}));
}

}  // namespace
}  // namespace warren::service
