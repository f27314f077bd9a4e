#include "broker/tls/hello_size_check.h"

#include <gtest/gtest.h>

#include <string>

namespace warren::tls {
namespace {

std::string record_of(char type, const std::string& payload) {
  return std::string{type, 3, 3, static_cast<char>(payload.size() >> 8),
                     static_cast<char>(payload.size())} +
         payload;
}

std::string hello_header(std::uint32_t size) {
  return {1, static_cast<char>(size >> 16), static_cast<char>(size >> 8), static_cast<char>(size)};
}

constexpr std::uint32_t largest_hello = HelloSizeCheck::max_hello_bytes;

TEST(HelloSizeCheck, RefusesOnlyAHelloAboveTheLimit) {
  EXPECT_TRUE(HelloSizeCheck().accepts(record_of(22, hello_header(largest_hello))));
  EXPECT_FALSE(HelloSizeCheck().accepts(record_of(22, hello_header(largest_hello + 1))));
  EXPECT_TRUE(HelloSizeCheck().accepts(record_of(23, hello_header(largest_hello + 1))));
}

TEST(HelloSizeCheck, FindsASecondHelloInRecordsOfOneByte) {
  HelloSizeCheck check;
  EXPECT_TRUE(check.accepts(record_of(22, hello_header(300) + std::string(300, '\1'))));
  EXPECT_TRUE(check.accepts(record_of(20, "\1") + record_of(22, "")));
  const std::string header = hello_header(largest_hello + 1);
  for (const char byte : header.substr(0, 3))
    EXPECT_TRUE(check.accepts(record_of(22, {byte})));
  EXPECT_FALSE(check.accepts(record_of(22, header.substr(3))));
}

}  // namespace
}  // namespace warren::tls
