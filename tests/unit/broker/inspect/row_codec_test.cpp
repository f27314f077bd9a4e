#include "broker/inspect/row_codec.h"

#include <gtest/gtest.h>

#include "broker/inspect/listings.h"

namespace warren::inspect {
namespace {

class RowCodecInEachForm : public testing::TestWithParam<Form> {};
INSTANTIATE_TEST_SUITE_P(, RowCodecInEachForm,
                         testing::Values(Form::released, Form::full, Form::sized));

TEST_P(RowCodecInEachForm, RowsComeBackAsTheyWere) {
  Channel channel;
  channel.connection = "127.0.0.1:1 -> 127.0.0.1:2";
  channel.number = 7;
  channel.confirm = true;
  channel.messages_unacknowledged = 1u << 20;
  auto rows =
      decode_rows<Channel>(encode_rows(std::vector{channel, Channel()}, GetParam()), GetParam());
  ASSERT_EQ(rows.size(), 2u);
  EXPECT_EQ(rows[0].name(), "127.0.0.1:1 -> 127.0.0.1:2 (7)");
  EXPECT_TRUE(rows[0].confirm);
  EXPECT_EQ(rows[0].messages_unacknowledged, 1u << 20);
}

TEST_P(RowCodecInEachForm, NestedRowsAndIdsTravelToo) {
  Group group;
  group.id = GroupId(3);
  group.leader = "warren1@a";
  group.members = {{NodeId(1), "warren1@a", true, true, 99}, {NodeId(2), "warren2@a"}};
  auto rows = decode_rows<Group>(encode_rows(std::vector{group}, GetParam()), GetParam());
  ASSERT_EQ(rows.size(), 1u);
  ASSERT_EQ(rows[0].members.size(), 2u);
  EXPECT_EQ(rows[0].id, GroupId(3));
  EXPECT_EQ(rows[0].members[0].match, 99u);
}

TEST(RowCodec, LaterFieldsTravelOnlyInTheFullForm) {
  Channel channel{.connection = "c", .number = 7};
  channel.more.flow.values = {5};
  const std::vector rows{channel};
  EXPECT_EQ(encode_rows(rows, Form::released),
            std::string("\1\1c\7\0\0\0\7running\0\0\0\0\0\0\0\0\0", 24))
      << "as the first release reads it";
  const auto full = decode_rows<Channel>(encode_rows(rows, Form::full), Form::full);
  ASSERT_EQ(full.size(), 1u);
  EXPECT_EQ(full[0].more.flow.at(metrics::Flow::publish), 5u);
}

TEST_P(RowCodecInEachForm, TruncatedOctetsGiveNoRows) {
  std::string octets = encode_rows(std::vector<Exchange>(3), GetParam());
  for (std::size_t length = 0; length < octets.size(); ++length)
    EXPECT_TRUE(decode_rows<Exchange>(octets.substr(0, length), GetParam()).empty()) << length;
}

TEST_P(RowCodecInEachForm, ALyingCountEndsWithTheInput) {
  ByteWriter out;
  out.varint(1ull << 60);
  EXPECT_TRUE(decode_rows<Vhost>(out.str(), GetParam()).empty());
}

struct OlderPart {
  std::string text;
};
struct OlderRow {
  std::vector<OlderPart> parts;
  std::uint64_t number = 0;
};
struct GrownPart {
  std::string text;
  static constexpr std::size_t positional_fields = 1;
  std::optional<std::uint64_t> added;
};
struct GrownRow {
  std::vector<GrownPart> parts;
  std::uint64_t number = 0;
  static constexpr std::size_t positional_fields = 2;
  std::string added;
};

// The second part needs a length of two bytes.
std::vector<GrownRow> grown_rows() {
  return {{{{"a", 1}, {std::string(300, 'b'), 2}}, 7, "new"}, {{}, 8, "newer"}};
}

TEST_P(RowCodecInEachForm, AnOlderReaderIgnoresAddedFields) {
  const auto rows = decode_rows<OlderRow>(encode_rows(grown_rows(), GetParam()), GetParam());
  ASSERT_EQ(rows.size(), 2u);
  EXPECT_EQ(rows[0].parts.at(1).text, std::string(300, 'b'));
  EXPECT_EQ(rows[0].number, 7u);
  EXPECT_EQ(rows[1].number, 8u);
}

TEST_P(RowCodecInEachForm, ANewerReaderLeavesMissingFieldsEmpty) {
  const std::vector<OlderRow> older{{{{"a"}, {"b"}}, 7}, {{}, 8}};
  const auto rows = decode_rows<GrownRow>(encode_rows(older, GetParam()), GetParam());
  ASSERT_EQ(rows.size(), 2u);
  EXPECT_EQ(rows[0].parts.at(0).added, std::nullopt);
  EXPECT_EQ(rows[0].parts.at(1).text, "b");
  EXPECT_EQ(rows[0].added, "");
  EXPECT_EQ(rows[1].number, 8u);
}

TEST(RowCodec, AddedFieldsTravelInTheSizedForm) {
  const auto rows = decode_rows<GrownRow>(encode_rows(grown_rows(), Form::sized), Form::sized);
  ASSERT_EQ(rows.size(), 2u);
  EXPECT_EQ(rows[0].parts.at(1).added, 2u);
  EXPECT_EQ(rows[1].added, "newer");
}

TEST(RowCodec, AFieldThatExceedsItsStructGivesNoRows) {
  EXPECT_EQ(decode_rows<OlderPart>("\1\2\1a", Form::sized).size(), 1u);
  EXPECT_TRUE(decode_rows<OlderPart>("\1\2\2a", Form::sized).empty());
}

}  // namespace
}  // namespace warren::inspect
