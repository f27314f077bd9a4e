#include "broker/records/kafka/compression.h"

#include <gtest/gtest.h>

#include <span>

#include "broker/records/decompressor.h"
#include "broker/records/kafka/validation.h"
#include "tests/unit/broker/records/kafka/random_records.h"

namespace warren::records::kafka {
namespace {

std::string packed_with(Compression codec, std::string_view plain) {
  std::string packed;
  pack_records(codec, plain, packed);
  return packed;
}

TEST(RecordCompression, UnpacksUpToTheLimitAndNoFurther) {
  const std::string plain(300'000, 'a');
  for (const Compression codec : std::span(all_codecs).subspan(1)) {
    const std::string packed = packed_with(codec, plain);
    std::string out;
    EXPECT_EQ(unpack_records(codec, packed, plain.size(), out), Unpacking::done) << name_of(codec);
    EXPECT_EQ(out, plain);
    EXPECT_EQ(unpack_records(codec, packed, plain.size() - 1, out), Unpacking::too_large)
        << name_of(codec);
    EXPECT_LT(out.size(), plain.size());
  }
}

TEST(RecordCompression, AcceptsSeveralFramesButNoIncompleteOneAndNothingElse) {
  for (const Compression codec : std::span(all_codecs).subspan(1)) {
    const std::string first = packed_with(codec, std::string(9000, 'a'));
    const std::string both = first + packed_with(codec, "end");
    std::string out;
    EXPECT_EQ(unpack_records(codec, both, 10'000, out), Unpacking::done) << name_of(codec);
    EXPECT_EQ(out, std::string(9000, 'a') + "end");
    for (const std::string& bad : {both.substr(0, both.size() - 1), first + "junk", std::string()})
      EXPECT_EQ(unpack_records(codec, bad, 10'000, out), Unpacking::malformed) << name_of(codec);
  }
}

TEST(RecordCompression, SnappyMayBeOneRawBlockWhoseSizeIsNotTrusted) {
  std::string out;
  EXPECT_EQ(unpack_records(Compression::snappy, "\x03\x08xyz", 100, out), Unpacking::done);
  EXPECT_EQ(out, "xyz");
  EXPECT_EQ(unpack_records(Compression::snappy, "\xff\xff\xff\x03\x08xyz", max_unpacked_bytes, out),
            Unpacking::malformed);
  EXPECT_LT(out.capacity(), 100u);
}

TEST(RecordCompression, ABatchThatUnpacksBeyondTheBoundIsTooLarge) {
  BatchHead head = head_with(Compression::zstd);
  head.records = 1;
  std::string batch(head_bytes, '\0');
  pack_records(Compression::zstd, std::string(max_unpacked_bytes + 1, '\0'), batch);
  replace_head(batch, head);
  EXPECT_EQ(check_record_batch(batch, {}).error().fault, BatchFault::too_large);
}

}  // namespace
}  // namespace warren::records::kafka
