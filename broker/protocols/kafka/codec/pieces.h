// Pieces: a sequence of bytes that refers to its large parts instead of copying them. It holds the
// records of a response, and a whole encoded response. Pure.
#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "broker/base/bytes.h"
#include "broker/base/done.h"

namespace warren::kafka {

// Bytes that are too many to hold at once. The connection reads them as its socket takes them.
class LargeBody {
 public:
  virtual ~LargeBody() = default;
  // Yields the next bytes, at least one. One read at a time, on the connection's reactor. An error
  // closes the connection, because the response has begun.
  virtual void read_next(Done<Bytes> done) = 0;
};

class Pieces {
 public:
  // A slice or a large body, and where it belongs in text().
  struct Insertion {
    std::size_t position = 0, size = 0;
    Bytes slice;
    std::shared_ptr<LargeBody> body;
  };

  // Copies the bytes.
  void append(std::string_view bytes) { text_.append(bytes); }
  // Keeps the slice, unless it is small.
  void append(const Bytes& slice);
  // `body` must yield exactly `size` bytes.
  void append(std::shared_ptr<LargeBody> body, std::size_t size);
  void append(const Pieces& other);
  // REQUIRES: text() has that range.
  void overwrite(std::size_t position, std::string_view bytes) {
    bytes.copy(text_.data() + position, bytes.size());
  }

  std::size_t size() const { return text_.size() + inserted_bytes_; }
  bool empty() const { return size() == 0; }
  const std::string& text() const { return text_; }
  const std::vector<Insertion>& insertions() const { return insertions_; }
  // All bytes in one string. REQUIRES: there is no large body.
  std::string joined() const;

 private:
  std::string text_;
  std::vector<Insertion> insertions_;
  std::size_t inserted_bytes_ = 0;
};

}  // namespace warren::kafka
