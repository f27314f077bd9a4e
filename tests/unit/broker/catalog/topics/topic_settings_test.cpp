#include "broker/catalog/topics/topic_settings.h"

#include <gmock/gmock.h>

#include <string>
#include <vector>

namespace warren::catalog {
namespace {

using SettingList = std::vector<TopicSetting>;

std::string refusal_of(const SettingList& settings) {
  const Result<void> valid = check_topic_settings(settings, 2);
  return valid ? "" : valid.error().text;
}

TEST(TopicSettingsTable, EveryDefaultIsValidAndMeansWhatNoSettingMeans) {
  SettingList defaults;
  for (const TopicSettingInfo& info : topic_setting_infos())
    if (!info.default_value.empty())
      defaults.push_back({std::string(info.name), std::string(info.default_value)});
  EXPECT_EQ(refusal_of(defaults), "");
  const TopicSettings parsed = parse_topic_settings(defaults), unset;
  EXPECT_EQ(parsed.compacts, unset.compacts);
  EXPECT_EQ(parsed.deletes, unset.deletes);
  EXPECT_EQ(parsed.tombstone_age_ms, unset.tombstone_age_ms);
  EXPECT_EQ(parsed.dirty_permille, unset.dirty_permille);
  EXPECT_EQ(parsed.max_compaction_lag_ms, unset.max_compaction_lag_ms);
  EXPECT_EQ(parsed.max_timestamp_after_ms, unset.max_timestamp_after_ms);
}

TEST(TopicSettingsTable, HonouredSettingsAreParsed) {
  const TopicSettings parsed =
      parse_topic_settings(SettingList{{"cleanup.policy", "compact, delete"},
                                       {"retention.ms", " -1"},
                                       {"retention.bytes", "4096"},
                                       {"min.cleanable.dirty.ratio", "0.01"},
                                       {"message.timestamp.type", "LogAppendTime"},
                                       {"message.timestamp.after.max.ms", "5"},
                                       {"message.timestamp.difference.max.ms", "9"},
                                       {"max.message.bytes", "100"}});
  EXPECT_TRUE(parsed.compacts && parsed.deletes && parsed.uses_append_time);
  EXPECT_EQ(parsed.retention_ms, -1);
  EXPECT_EQ(parsed.retention_bytes, 4096);
  EXPECT_EQ(parsed.dirty_permille, 10u);
  EXPECT_EQ(parsed.max_timestamp_after_ms, 5u);
  EXPECT_EQ(parsed.max_timestamp_before_ms, 9u);
  EXPECT_EQ(parsed.max_batch_bytes, 100u);
}

TEST(TopicSettingsTable, ARatioIsReadInThousandths) {
  const std::vector<std::pair<std::string, std::uint32_t>> cases{
      {"0", 0},        {"1", 1000},   {"1.000", 1000}, {".25", 250},
      {"0.9999", 999}, {"5.0E-3", 5}, {"1.0e-9", 0}};
  for (const auto& [text, permille] : cases) {
    const SettingList settings{{"min.cleanable.dirty.ratio", text}};
    EXPECT_EQ(refusal_of(settings), "");
    EXPECT_EQ(parse_topic_settings(settings).dirty_permille, permille) << text;
  }
  for (const char* text : {"", ".", "-0.5", "1.0001", "1e1", "1e", "0.1.2"})
    EXPECT_NE(refusal_of({{"min.cleanable.dirty.ratio", text}}), "") << text;
}

TEST(TopicSettingsTable, InvalidValuesAreRefusedAndNotParsed) {
  for (const TopicSetting& setting : SettingList{{"retention.ms", "-2"},
                                                 {"retention.ms", "7d"},
                                                 {"retention.ms", ""},
                                                 {"retention.ms", "9223372036854775808"},
                                                 {"segment.bytes", "2147483648"},
                                                 {"cleanup.policy", "compact,shred"},
                                                 {"compression.type", "gzip,lz4"},
                                                 {"preallocate", "yes"},
                                                 {"min.cleanable.dirty.ratio", "1.5"},
                                                 {"min.cleanable.dirty.ratio", "nan"},
                                                 {"message.format.version", "\xff"}}) {
    EXPECT_THAT(refusal_of({setting}), testing::StartsWith(setting.name + " cannot be '"));
    const TopicSettings parsed = parse_topic_settings(SettingList{setting});
    EXPECT_FALSE(parsed.retention_ms || parsed.compacts);
  }
  EXPECT_EQ(refusal_of({{"retention", "1"}}), "unknown topic setting 'retention'");
  EXPECT_NE(refusal_of({{"max.compaction.lag.ms", "5"}, {"min.compaction.lag.ms", "6"}}), "");
}

TEST(TopicSettingsTable, APromiseThatWarrenDoesNotKeepIsRefused) {
  EXPECT_EQ(refusal_of({{"min.insync.replicas", "2"}, {"remote.storage.enable", "false"}}), "");
  EXPECT_THAT(refusal_of({{"min.insync.replicas", "3"}}), testing::HasSubstr("majority"));
  EXPECT_THAT(refusal_of({{"remote.storage.enable", "TRUE"}}), testing::HasSubstr("tiered"));
}

}  // namespace
}  // namespace warren::catalog
