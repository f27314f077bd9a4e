#include "broker/protocols/http/message_admin/body_search.h"

#include <gtest/gtest.h>

#include <boost/beast/zlib/deflate_stream.hpp>
#include <string>

namespace warren::http {
namespace {

using namespace std::string_literals;

std::string deflated(std::string_view text) {
  boost::beast::zlib::deflate_stream stream;
  std::string out(text.size() + 1000, '\0');
  boost::beast::zlib::z_params step{};
  step.next_in = text.data();
  step.avail_in = text.size();
  step.next_out = out.data();
  step.avail_out = out.size();
  boost::beast::error_code error;
  stream.write(step, boost::beast::zlib::Flush::finish, error);
  return out.substr(0, step.total_out);
}

// It has an extra field and a name. The trailer is not checked.
std::string gzipped(std::string_view text) {
  return "\x1f\x8b\x08\x0c\0\0\0\0\0\3\2\0xyname\0"s + deflated(text) + "12345678";
}

// The first piece is long enough for a header.
std::string searched(std::string_view body, std::string_view encoding = "",
                     std::size_t piece = SIZE_MAX) {
  BodySearch search("needle", encoding);
  for (std::size_t size = std::max<std::size_t>(piece, 20); size < body.size(); size = piece) {
    search.add(body.substr(0, size), false);
    body.remove_prefix(size);
  }
  search.add(body, true);
  return search.is_found() ? "found" : search.is_complete() ? "absent" : "incomplete";
}

std::string haystack(std::size_t before, std::string_view word) {
  std::string text;
  for (int i = 0; text.size() < before; ++i)
    text += "needl " + std::to_string(i);
  return text.substr(0, before) + std::string(word) + " and some more";
}

TEST(BodySearch, FindsATextAcrossPiecesOfAnySize) {
  for (std::size_t piece = 1; piece < 9; ++piece)
    for (std::size_t before = 10; before < 30; ++before) {
      EXPECT_EQ(searched(haystack(before, "needle"), "", piece), "found");
      EXPECT_EQ(searched(haystack(before, "Needle"), "", piece), "absent");
    }
  EXPECT_EQ(searched(""), "absent");
  EXPECT_EQ(searched("", "gzip"), "absent");
}

TEST(BodySearch, DecompressesGzipZlibAndRawDeflate) {
  for (const auto& [word, result] : {std::pair("needle", "found"), {"noodle", "absent"}}) {
    const std::string text = haystack((64u << 10) - 3, word);
    for (const std::size_t piece : {std::size_t{7}, std::size_t{SIZE_MAX}}) {
      EXPECT_EQ(searched(gzipped(text), "", piece), result);
      EXPECT_EQ(searched("\x78\x9c" + deflated(text) + "1234", "deflate:UTF-8", piece), result);
      EXPECT_EQ(searched(deflated(text), "deflate", piece), result);
    }
  }
}

TEST(BodySearch, SaysWhenItCouldNotReadAllOfABody) {
  const std::string whole = gzipped(haystack(5000, "needle"));
  EXPECT_EQ(searched(whole.substr(0, 100)), "incomplete");
  EXPECT_EQ(searched(whole.substr(0, 12)), "incomplete");
  EXPECT_EQ(searched(gzipped("first") + whole), "incomplete");
  EXPECT_EQ(searched("\xff\xff\xff", "gzip"), "incomplete");
  EXPECT_EQ(searched("anything", "zstd"), "incomplete");
  EXPECT_EQ(searched("anything", "utf-8"), "absent");
}

}  // namespace
}  // namespace warren::http
