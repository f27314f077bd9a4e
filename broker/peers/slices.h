// Slices: a Protocol Buffers message on its way out, in pieces, so that large payloads are never
// copied. Fields may come in any order there, and two lists one behind the other are one list.
// Pure.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "broker/base/bytes.h"

namespace warren::peers {

class Slices {
 public:
  // What a field of so many octets takes, with its key and length. REQUIRES: a number below 16.
  static std::size_t field_size(std::size_t octets);

  // Of a string or message whose octets follow. REQUIRES: number < 16.
  void begin_field(int number, std::size_t octets);
  void add(std::string_view octets);
  void add(const Bytes& octets);
  void add(Slices other);

  std::size_t size() const { return size_; }
  std::vector<Bytes> take();

 private:
  void close_piece();

  std::vector<Bytes> pieces_;
  std::string open_;  // the last piece, while small things join it
  std::size_t size_ = 0;
};

}  // namespace warren::peers
