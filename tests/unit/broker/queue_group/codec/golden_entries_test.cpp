// The bytes of one entry of each version, as the encoder of 395b6eb wrote them up to version 9.
#include <fmt/format.h>
#include <gtest/gtest.h>

#include <array>

#include "broker/queue_group/codec/command_codec.h"

namespace warren::queue_group {
namespace {

constexpr std::array<std::string_view, command_version> golden = {
    ("00000055080110e8072201072a010032010c3a010242010b4a01075201025a010b6201056a0a0802100b180420"
     "03284f7201027a010b8201010888011e920101289a010102a201010baa010107b2010102ba010106c201010700"
     "0000420801102a1a02040522030103012a01003201013a01014201074a01015201005a01006201026a01047201"
     "077a0100820101018a010112920101029a010104a201010a786b657970626f6479"),
    "000000160802ca010107d2010101da010101e2010112ea010102",
    "0000000a0803f2010107fa010106",
    "0000001008041a0c080712080106018040640000",
    "000000100805820201078a020374616792020114",
    "0000000e08061a0a08071206010401808008",
    "0000000e0807b00229ea020107f202028407",
    "000000120808fa020107820301018a03011292030102",
    "000000140809820201078a020374616792020114e2030100",
    "00000002080a",
    "00000013080b220207072a02000032020c09ea03020102",
};

constexpr QueueId q(7);
const SessionId session{NodeId(2), Incarnation(11)};
const MessageId message{EntryIndex(9), Slot(1)};

QueueEntry plain_entry() {
  queue::Publish publish;
  publish.content.exchange = "x";
  publish.content.routing_key = "key";
  publish.content.properties = "p";
  publish.content.body = "body";
  publish.queues.push_back(q);
  publish.persistent = true;
  queue::Settle settle;
  settle.queue = q;
  settle.messages = {{message, {Term(2), 5}}};
  const std::vector<queue::ClientCommand> commands{publish, settle};
  return {
      .stamp = Stamp(1000),
      .touches = {{session, q}},
      .untouches = {{session, QueueId(8)}},
      .batches =
          {{session, BatchNumber(4), BatchNumber(3), {}, encode_batch(CatalogIndex(42), commands)}},
      .marks = {{q, {}, Ordinal(12)}},
      .lapses = {{session, q, {Term(2), 6}}},
      .ended = {session},
      .removed = {{QueueId(5), CatalogIndex(40)}},
      .forget_removed = CatalogIndex(30),
      .consumed = {q}};
}

QueueEntry creating(const queue::Settings& settings) {
  ByteWriter out;
  settings.encode(out);
  return {.creates = {{q, out.take()}}};
}

// Each entry uses the feature that its version added.
std::array<QueueEntry, command_version> entries() {
  return {plain_entry(),
          {.drops = {{q, queue::DeathReason::expired, {message}}}},
          {.dead_done = {{q, queue::DeadLetterNumber(3)}}},
          creating({.duplicates = {.keys = 100}}),
          {.read_through = {{q, "tag", Ordinal(20)}}},
          creating({.strict_priorities = true}),
          {.policies_at = CatalogIndex(41), .uses = {{q, Stamp(900)}}},
          {.returns = {{q, {message}}}},
          {.read_through = {{q, "tag", Ordinal(20), true}}},
          {.enables_stream_timers = true},
          {.marks = {{q, {}, Ordinal(12), queue::MarkChange::lower},
                     {q, {}, Ordinal(9), queue::MarkChange::delivered}}}};
}

std::string hex(std::string_view bytes) {
  std::string text;
  for (const char byte : bytes)
    text += fmt::format("{:02x}", static_cast<unsigned char>(byte));
  return text;
}

TEST(GoldenEntries, EachVersionIsWrittenAndReadAsReleased) {
  std::size_t version = 0;
  for (const QueueEntry& entry : entries()) {
    const std::string_view expected = golden.at(version++);
    const auto written = encode_entry(entry);
    EXPECT_EQ(hex(*written), expected) << "version " << version;
    const auto read = decode_entry(written);
    ASSERT_TRUE(read) << read.error().text;
    EXPECT_EQ(hex(*encode_entry(*read)), expected) << "version " << version;
  }
}

TEST(GoldenEntries, ABatchOfLevel3WithEveryKindOfCommandIsWrittenAsReleased) {
  queue::Publish publish;
  publish.content.native = "n";
  publish.queues.push_back(q);
  const queue::UploadId upload(3);
  const Bytes batch = encode_batch(
      CatalogIndex(42),
      std::vector<queue::ClientCommand>{
          publish, queue::Settle{{}, q}, queue::Purge{{}, q}, queue::Seal{{}, q},
          queue::Part{{}, upload, {}}, queue::DropUpload{{}, upload},
          queue::Hold{{}, upload, q, message}, queue::TransactionStep(),
          queue::PartCommand{{},
                             queue::level_3_part,
                             std::string{'\x82', 1, 'v', 0, 1, 'c', 6} + std::string(7, '\0')}});
  EXPECT_EQ(hex(batch.view()),
            "0000007c0809102a1a0808090a0b0c0d0e17220200012a01003201003a01014201074a0100520100"
            "5a01006201006a01007201077a010082010100aa010107b2010107ba010100c2010103ca010100d2"
            "0101039a020103a2020107aa020109b2020101d2050100da050101f2060100f2060e820176000163"
            "06000000000000006e");
}

TEST(GoldenEntries, ABatchWithAPartCommandHasVersion10AndItsEntry11) {
  queue::Publish publish;
  publish.queues.push_back(q);
  publish.fencing_token = queue::FencingToken(5);
  const Bytes batch = encode_batch(
      CatalogIndex(42), std::vector<queue::ClientCommand>{
                            queue::PartCommand{{}, queue::PartId{1}, "payload"}, publish});
  EXPECT_EQ(hex(batch.view()),
            "00000037080a102a1a021810220207002a01013201013a01014201074a01005201005a0100620101"
            "6a0100c2070101ca070100920801009a0801057061796c6f6164");
  const auto entry = encode_entry({.batches = {{session, BatchNumber(4), {}, {}, batch}}});
  EXPECT_EQ(hex(entry->substr(4, 2)), "080b");
}

}  // namespace
}  // namespace warren::queue_group
