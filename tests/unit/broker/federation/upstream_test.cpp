#include "broker/federation/upstream.h"

#include <gtest/gtest.h>

#include "broker/json/fields.h"

namespace warren::federation {
namespace {

boost::json::value upstream_with(const std::string& keys) {
  return json_util::parsed(R"({"uri": "amqp://ann:secret@far")" + keys + "}");
}

TEST(Upstream, HasRabbitMqsDefaults) {
  const Upstream expected{.uris = {"amqp://ann:secret@far"}, .consumer_tag = "federation-link-u"};
  EXPECT_EQ(read_upstream("u", upstream_with("")), expected);
}

TEST(Upstream, ReadsEveryKey) {
  const Upstream expected{.uris = {"amqp://ann:secret@far"},
                          .prefetch = 7,
                          .reconnect_delay = std::chrono::milliseconds(1500),
                          .ack_mode = AckMode::on_publish,
                          .trust_user_id = true,
                          .exchange = "x",
                          .max_hops = 3,
                          .expires_ms = 10,
                          .message_ttl_ms = 0,
                          .queue_type = "quorum",
                          .keeps_resources = true,
                          .bind_nowait = true,
                          .single_channel = true,
                          .queue = "q",
                          .consumer_tag = "tag",
                          .paused = true};
  EXPECT_EQ(read_upstream("u", upstream_with(R"(,
      "prefetch-count": 7, "reconnect-delay": 1.5, "ack-mode": "on-publish", "trust-user-id": true,
      "exchange": "x", "max-hops": 3, "expires": 10, "message-ttl": 0, "queue-type": "quorum",
      "resource-cleanup-mode": "never", "bind-nowait": true, "channel-use-mode": "single",
      "queue": "q", "consumer-tag": "tag", "ha-policy": "all", "paused": true)")),
            expected);
}

TEST(Upstream, BoundsItsPrefetchAndItsDelay) {
  const Upstream zero =
      read_upstream("u", upstream_with(R"(,"prefetch-count":0,"reconnect-delay":0)"));
  EXPECT_EQ(zero.prefetch, UINT16_MAX);
  EXPECT_EQ(zero.reconnect_delay.count(), 100);
  EXPECT_EQ(read_upstream("u", upstream_with(R"(,"prefetch-count":1e30)")).prefetch, UINT16_MAX);
}

TEST(Upstream, AcceptsUnusableValuesThatEarlierReleasesStoredAndNamesTheirFault) {
  const std::pair<std::string, const char*> cases[] = {
      {R"(,"prefetch-count": -1)", "prefetch-count must be at least 0"},
      {R"(,"max-hops": 0)", "max-hops must be at least 1"},
      {R"(,"expires": 1.5)", "expires must be a whole number"},
      {R"(,"queue": ")" + std::string(256, 'q') + '"', "queue is longer than 255 bytes"},
      {R"(,"uri": [])", "uri is an empty list"},
      {R"(,"uri": "amqp://ann:secret@far:99999")", "uri: "},
      {R"(,"uri": ["amqp://far", "amqp:///other"])", "only an administrator may store"}};
  for (const auto& [keys, words] : cases) {
    EXPECT_EQ(validation_error(upstream_component, upstream_with(keys)), std::nullopt) << keys;
    const std::string error = read_upstream("u", upstream_with(keys)).error;
    EXPECT_TRUE(error.contains(words) && !error.contains("secret")) << keys << ": " << error;
  }
}

TEST(Upstream, DoesNotUseAUriThatWouldShowItsPassword) {
  const auto with_uri = [](const std::string& uri) {
    return read_upstream("u", boost::json::object{{"uri", uri}});
  };
  for (const std::string password : {"a/secret", "/secret", "12/secret", "12?secret"}) {
    const Upstream upstream = with_uri("amqp://ann:" + password + "@far");
    EXPECT_TRUE(upstream.uris.empty()) << password;
    EXPECT_TRUE(upstream.error.contains("%2F") && !upstream.error.contains("secret")) << password;
  }
  for (const char* uri : {"amqp://ann:a%2Fb@far:1/a@b", "amqp://far/a@b", "amqp://far:1/a%40b"})
    EXPECT_EQ(with_uri(uri).error, "") << uri;
}

TEST(Upstream, RefusesUnknownKeysAndWrongTypes) {
  for (const char* keys : {R"(,"hops": 1)", R"(,"max-hops": "1")", R"(,"ack-mode": "never")",
                           R"(,"uri": "http://far")", R"(,"paused": "yes")", R"(,"paused": [1])"}) {
    EXPECT_TRUE(validation_error(upstream_component, upstream_with(keys))) << keys;
    EXPECT_NE(read_upstream("u", upstream_with(keys)).error, "") << keys;
  }
  EXPECT_NE(read_upstream("u", nullptr).error, "");
  EXPECT_TRUE(validation_error(upstream_set_component,
                               json_util::parsed(R"([{"upstream": "u", "paused": false}])")));
}

TEST(Upstream, WithoutAHostWorksWithTheMarkThatExportsOmit) {
  const auto value =
      upstream_with(R"(,"uri": "amqp://", "warren-local-access": true, "paused": true)");
  EXPECT_EQ(read_upstream("u", value).error, "");
  EXPECT_EQ(portable(value), json_util::parsed(R"({"uri": "amqp://"})"));
}

TEST(Upstream, KeepsItsResourcesDespiteASetOnceAMigrationHasPausedIt) {
  const boost::json::object member{{"upstream", "u"}, {"resource-cleanup-mode", "default"}};
  const std::string never = R"(,"resource-cleanup-mode": "never")";
  EXPECT_FALSE(read_upstream("u", upstream_with(never), member).keeps_resources);
  EXPECT_TRUE(
      read_upstream("u", upstream_with(never + R"(,"paused": true)"), member).keeps_resources);
}

}  // namespace
}  // namespace warren::federation
