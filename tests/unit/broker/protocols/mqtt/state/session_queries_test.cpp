#include "broker/protocols/mqtt/state/session_queries.h"

#include "broker/protocols/mqtt/state/mqtt_session_table.h"
#include "tests/unit/broker/queue/fixture.h"

namespace warren::mqtt {
namespace {

class MqttSessionQueries : public testing::Test {
 protected:
  static MqttSessionKey key(std::string vhost, std::string client_id) {
    return {std::move(vhost), CatalogIndex(1), std::move(client_id)};
  }
  void run(const MqttOperation& operation) {
    table.apply(queue::session_b, operation, Stamp(1000), changes);
  }
  std::optional<Bytes> ask(std::string_view query, std::uint64_t now = 1000) {
    return answer_session_query(table, query, Stamp(now), now + 500'000);
  }
  MqttSessionPage list(const MqttSessionSearch& search) {
    return decode_mqtt_session_page(ask(mqtt_list_query(search).view()).value().view()).value();
  }

  queue::Machine machine;
  MqttSessionTable table{machine};
  queue_group::PartChanges changes;
};

TEST_F(MqttSessionQueries, PagesCoverOneVhostOnce) {
  for (std::size_t i = 0; i <= MqttSessionSearch::page_records; ++i)
    run({.action = MqttAction::connect, .key = key("b", "Door-" + std::to_string(i))});
  run({.action = MqttAction::connect, .key = key("a", "door-7")});
  run({.action = MqttAction::connect, .key = key("c", "door-7")});
  const MqttSessionPage first = list({{"b", {}, {}}, true, ""});
  EXPECT_EQ(first.sessions.size(), MqttSessionSearch::page_records);
  const MqttSessionPage last = list({first.next.value(), true, ""});
  ASSERT_EQ(last.sessions.size(), 1u);
  EXPECT_LT(first.sessions.back().key, last.sessions[0].key);
  EXPECT_FALSE(last.next);
  const MqttSessionPage found = list({{}, false, "DOOR-4000"});
  EXPECT_EQ(found.sessions.size(), 1u);
  EXPECT_TRUE(found.next) << "records that do not match count as work";
}

TEST_F(MqttSessionQueries, AnOfflineSessionHasItsTimesOnTheWallClock) {
  const MqttSessionKey door = key("/", "door");
  const auto details = [&](std::uint64_t now) {
    const Bytes answer = ask(mqtt_details_query(door).view(), now).value();
    return decode_mqtt_session_details(answer.view()).value();
  };
  EXPECT_TRUE(ask(mqtt_details_query(door).view()).value().view().empty());
  run({.action = MqttAction::connect, .key = door, .expiry_s = 60, .will = "w", .will_delay_s = 5});
  EXPECT_EQ(details(1000).summary.node, queue::session_b.node);
  EXPECT_EQ(details(1000).summary.expires_at_ms, 0u);
  run({.action = MqttAction::disconnect, .key = door});
  const MqttSessionDetails offline = details(2000);
  EXPECT_FALSE(offline.summary.node);
  EXPECT_EQ(offline.summary.expires_at_ms, 561'000u);
  EXPECT_EQ(offline.will_due_at_ms, 506'000u);
  EXPECT_EQ(offline.will, "w");
  EXPECT_FALSE(offline.summary.has_ended);
  EXPECT_TRUE(details(61'000).summary.has_ended);
}

TEST_F(MqttSessionQueries, TruncatedQueriesAreRefused) {
  const Bytes query = mqtt_list_query({key("/", "a"), true, "text"});
  for (std::size_t size = 0; size < query.view().size(); ++size)
    EXPECT_FALSE(ask(query.view().substr(0, size)));
  EXPECT_FALSE(decode_mqtt_session_page(""));
}

}  // namespace
}  // namespace warren::mqtt
