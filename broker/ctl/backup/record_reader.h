// RecordReader: decodes the records of a file one by one, and holds only a piece of it in memory.
// `Record` has `static std::optional<Record> decode(ByteReader&)`. One thread.
#pragma once

#include <algorithm>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "broker/base/codec.h"
#include "broker/ctl/backup/files.h"

namespace warren::ctl::backup {

template <typename Record>
class RecordReader {
 public:
  // Reads the first `size` bytes of the file, which may be null if that is 0.
  RecordReader(std::shared_ptr<const File> file, std::uint64_t size)
      : file_(std::move(file)), size_(size) {}

  // Returns nothing at the end, and after a failure. Its views are valid until the next call.
  std::optional<Record> next() {
    while (status_ && (used_ < buffer_.size() || offset_ < size_)) {
      ByteReader in(std::string_view(buffer_).substr(used_));
      if (std::optional<Record> record = Record::decode(in)) {
        used_ = buffer_.size() - in.remaining();
        return record;
      }
      status_ = read_more();
    }
    return std::nullopt;
  }
  // Check it when next() has returned nothing.
  const Checked<>& status() const { return status_; }

 private:
  static constexpr std::size_t piece_bytes = 256u << 10, max_record_bytes = 32u << 20;

  Checked<> read_more() {
    buffer_.erase(0, std::exchange(used_, 0));
    const std::size_t kept = buffer_.size();
    if (offset_ == size_ || kept >= max_record_bytes) return damaged(file_->path());
    const std::size_t more = std::min<std::uint64_t>(std::max(piece_bytes, kept), size_ - offset_);
    buffer_.resize(kept + more);
    return file_->read(std::exchange(offset_, offset_ + more), std::span(buffer_).subspan(kept));
  }

  std::shared_ptr<const File> file_;
  std::uint64_t size_;
  std::uint64_t offset_ = 0;  // of the buffer's end
  std::string buffer_;
  std::size_t used_ = 0;
  Checked<> status_;
};

}  // namespace warren::ctl::backup
