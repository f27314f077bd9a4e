// BodySearch: looks for a text in one body, which arrives in pieces. If the publisher has
// compressed the body with gzip or deflate, it also searches the decompressed bytes. Its memory
// does not depend on the size of the body. Pure: any thread, one at a time.
#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <string_view>

namespace warren::http {

class BodySearch {
 public:
  // A few KiB can decompress to gigabytes.
  static constexpr std::size_t max_decompressed_bytes = 64u << 20;

  // Both views must outlive this object. REQUIRES: `text` is not empty.
  BodySearch(std::string_view text, std::string_view content_encoding);
  ~BodySearch();

  // REQUIRES: the first piece is not empty, unless it is the last.
  void add(std::string_view piece, bool is_last);
  bool is_found() const { return is_found_; }
  // After the last piece: false if the body is compressed and was not decompressed to its end.
  bool is_complete() const { return is_complete_; }
  std::size_t decompressed_bytes() const { return decompressed_bytes_; }

 private:
  struct Decompressor;

  std::string_view start_decompressing(std::string_view first);
  void decompress(std::string_view piece);
  void look(std::string& tail, std::string_view piece, bool is_last);

  std::string_view text_, encoding_;
  std::string tail_;  // the last bytes, in which a match may have begun
  std::unique_ptr<Decompressor> decompressor_;
  std::size_t decompressed_bytes_ = 0;
  bool has_begun_ = false, is_found_ = false, is_complete_ = true;
};

}  // namespace warren::http
