#include "storage/integrity/crc32c.h"

#include <gtest/gtest.h>

#include <string>

namespace warren::storage {
namespace {

TEST(Crc32c, GivesTheKnownValues) {
  EXPECT_EQ(crc32c_extend(0, "123456789", 9), 0xe3069283u);
  const std::string zeros(32, '\0');
  EXPECT_EQ(crc32c_extend(0, zeros.data(), zeros.size()), 0x8a9136aau);
}

TEST(Crc32c, ExtendsOverPieces) {
  const std::string text = "a piece, and then another one of another length";
  const std::uint32_t whole = crc32c_extend(0, text.data(), text.size());
  for (std::size_t cut = 0; cut <= text.size(); ++cut)
    EXPECT_EQ(
        crc32c_extend(crc32c_extend(0, text.data(), cut), text.data() + cut, text.size() - cut),
        whole);
}

TEST(Crc32c, ALongInputGivesTheSameAsItsSingleBytes) {
  std::string text;
  std::uint32_t by_bytes = 7;
  for (std::uint32_t i = 0; i < 5000; ++i) {
    text.push_back(static_cast<char>(i * i >> 3));
    by_bytes = crc32c_extend(by_bytes, &text.back(), 1);
    ASSERT_EQ(crc32c_extend(7, text.data(), text.size()), by_bytes) << text.size() << " bytes";
  }
}

}  // namespace
}  // namespace warren::storage
