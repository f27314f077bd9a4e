// TextCheck: validates UTF-8 that arrives in pieces, which may divide a character. Pure.
#pragma once

#include <bit>
#include <cstddef>
#include <string>
#include <string_view>

#include "broker/base/utf8.h"

namespace warren::net::websocket {

class TextCheck {
 public:
  void add(std::string_view piece) {
    while (!partial_.empty() && !piece.empty()) {
      partial_ += piece.front();
      piece.remove_prefix(1);
      if (partial_.size() < announced_size(partial_.front())) continue;
      failed_ = failed_ || !is_utf8(partial_);
      partial_.clear();
    }
    for (std::size_t tail = 1; tail <= 3 && tail <= piece.size(); ++tail) {
      if (announced_size(piece[piece.size() - tail]) <= tail) continue;
      partial_ = piece.substr(piece.size() - tail);
      piece.remove_suffix(tail);
      break;
    }
    failed_ = failed_ || !is_utf8(piece);
  }

  bool has_failed() const { return failed_; }
  // Whether the text is valid if it ends here.
  bool is_valid() const { return !failed_ && partial_.empty(); }

 private:
  // At most 1, unless the byte begins a character of several bytes.
  static std::size_t announced_size(char byte) {
    return static_cast<std::size_t>(std::countl_one(static_cast<unsigned char>(byte)));
  }

  std::string partial_;  // the start of an incomplete character
  bool failed_ = false;
};

}  // namespace warren::net::websocket
