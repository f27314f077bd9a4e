#include "broker/protocols/mqtt/state/session_backup.h"

#include <gtest/gtest.h>

#include "broker/protocols/mqtt/state/fence_payloads.h"
#include "broker/protocols/mqtt/state/mqtt_encoding.h"
#include "broker/queue/state/machine.h"

namespace warren::mqtt {
namespace {

class MqttSessionBackup : public testing::Test {
 protected:
  static constexpr SessionId sender{NodeId(1), Incarnation(1)};
  // The restore is 4 s after the connects.
  static constexpr Stamp connected_at{10'000}, saved_now{14'000}, now{500'000};

  static MqttSessionKey key(const std::string& client) { return {"v", CatalogIndex(1), client}; }
  void connect(MqttSessionTable& table, const std::string& client, std::uint32_t expiry_s,
               const std::string& will = "") {
    table.apply(sender,
                {.action = MqttAction::connect,
                 .key = key(client),
                 .expiry_s = expiry_s,
                 .will = will,
                 .will_delay_s = 10},
                connected_at, changes);
  }
  // Returns the number of pages.
  int restore() {
    std::string cursor;
    int pages = 0;
    do {
      const queue_group::PartBackupPage page = back_up_sessions(source, cursor);
      for (const auto& item : page.items) {
        MqttSessionRecord record;
        EXPECT_TRUE(decode_mqtt_record(item.bytes, record) && item.vhost == "v");
        EXPECT_EQ(apply_mqtt_command(target, sender, mqtt_restore_command(record, saved_now), now,
                                     changes),
                  queue::Outcome());
      }
      cursor = page.cursor;
    } while (++pages < 100 && !cursor.empty());
    return pages;
  }

  queue::Machine source_machine, target_machine;
  MqttSessionTable source{source_machine}, target{target_machine};
  queue_group::PartChanges changes;
};

TEST_F(MqttSessionBackup, AnOfflineSessionAndItsWillKeepTheirTimes) {
  connect(source, "offline", 60, "will");
  source.end_connections(sender, connected_at, changes);
  restore();
  const MqttSessionRecord& record = *target.find(key("offline"));
  EXPECT_EQ(record.expires, now.next(56'000));
  EXPECT_EQ(record.next_due(), now.next(6000));
  EXPECT_EQ(record.wills->front().bytes, "will");
}

TEST_F(MqttSessionBackup, AConnectionIsLostAtTheRestoreAndItsPacketIdsAreForgotten) {
  connect(source, "online", 60, "will");
  const MqttEpoch epoch = source.find(key("online"))->epoch;
  source.apply(
      sender,
      {.action = MqttAction::receive, .key = key("online"), .epoch = epoch, .packet_ids = {1}},
      connected_at, changes);
  connect(source, "forever", mqtt_never_expires);
  connect(source, "clean", 0);
  restore();
  const MqttSessionRecord& record = *target.find(key("online"));
  EXPECT_FALSE(record.owner);
  EXPECT_EQ(record.expires, now.next(60'000));
  EXPECT_EQ(record.next_due(), now.next(10'000));
  EXPECT_EQ(*record.packet_ids, MqttPacketIds());
  EXPECT_EQ(target.find(key("forever"))->next_due(), MqttSessionRecord::not_due);
  EXPECT_EQ(target.find(key("clean")), nullptr);
}

TEST_F(MqttSessionBackup, AllPagesAreRestoredButNoSessionIsReplaced) {
  for (int client = 0; client < 100; ++client)
    connect(source, std::to_string(client), 60, std::string(20'000, 'w'));
  connect(target, "7", 5);
  EXPECT_GT(restore(), 1);
  EXPECT_EQ(target.records().size(), 100u);
  EXPECT_TRUE(target.find(key("7"))->owner && target.find(key("7"))->wills->empty());
}

}  // namespace
}  // namespace warren::mqtt
