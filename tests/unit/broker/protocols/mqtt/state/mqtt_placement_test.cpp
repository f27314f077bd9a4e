#include "broker/protocols/mqtt/state/mqtt_placement.h"

#include <gtest/gtest.h>

namespace warren::mqtt {
namespace {

TEST(MqttPlacement, TheGroupOfASessionStaysWhenGroupsAreAdded) {
  for (const std::uint32_t added : {0u, 5u}) {
    catalog::Tables tables;
    tables.layout.added_groups = added;
    for (std::uint32_t id = 0; id <= 8 + added; ++id)
      tables.groups.put(catalog::GroupInfo{GroupId(id)});
    const catalog::Snapshot snapshot(std::move(tables));
    std::string groups;
    for (int client = 0; client < 24; ++client) {
      const auto key = mqtt_session_key(snapshot, "/", std::to_string(client));
      groups += std::to_string(mqtt_session_group(snapshot, key).value);
    }
    EXPECT_EQ(groups, "322148133515668732667878");
  }
}

}  // namespace
}  // namespace warren::mqtt
