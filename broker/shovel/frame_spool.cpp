#include "broker/shovel/frame_spool.h"

#include <algorithm>
#include <array>

#include "broker/amqp_codec/wire.h"

namespace warren::shovel {

namespace {

constexpr std::size_t record_head_bytes = 5;
// Files are read and written in pieces of about this size.
constexpr std::size_t spool_chunk_bytes = 8u << 10;
// A file is freed only when all of it has been read, so a spool that is never empty needs several.
constexpr std::uint64_t least_spool_file_bytes = 1u << 20, files_per_spool = 4;

}  // namespace

Outcome<> FrameSpool::push(const amqp::Frame& frame) {
  std::string_view rest = frame.payload;
  for (; frame.type == amqp::FrameType::body && rest.size() > spool_chunk_bytes;
       rest.remove_prefix(spool_chunk_bytes))
    if (Outcome<> pushed = push_record(frame.type, rest.substr(0, spool_chunk_bytes)); !pushed)
      return pushed;
  return push_record(frame.type, rest);
}

Outcome<> FrameSpool::push_record(amqp::FrameType type, std::string_view payload) {
  std::array<char, record_head_bytes> head{static_cast<char>(type)};
  amqp::store_big_endian<4>(&head[1], payload.size());
  tail_.append(head.data(), head.size()).append(payload);
  set_bytes(bytes_ + head.size() + payload.size());
  const std::string& directory = allowance_->spool_directory();
  if (tail_.size() < spool_chunk_bytes || directory.empty()) return {};
  if (files_.empty() ||
      files_.back()->size() >= std::max(least_spool_file_bytes, bytes_ / files_per_spool)) {
    auto file = SpoolFile::create(directory);
    if (!file) return without_value(file);
    files_.push_back(*std::move(file));
  }
  Outcome<> written = files_.back()->append(tail_);
  tail_.clear();
  return written;
}

// Makes the head hold at least this many unread bytes.
Outcome<> FrameSpool::load(std::size_t bytes) {
  while (head_.size() - head_offset_ < bytes) {
    head_.erase(0, std::exchange(head_offset_, 0));
    if (files_.empty()) {
      CHECK(!tail_.empty(), "a spooled frame is incomplete");
      head_ += tail_;
      tail_.clear();
      continue;
    }
    const SpoolFile& file = *files_.front();
    const Outcome<Bytes> piece = file.read(
        file_offset_, std::min<std::uint64_t>(spool_chunk_bytes, file.size() - file_offset_));
    if (!piece) return without_value(piece);
    head_ += piece->view();
    file_offset_ += piece->size();
    if (file_offset_ < file.size()) continue;
    files_.erase(files_.begin());
    file_offset_ = 0;
  }
  return {};
}

std::size_t FrameSpool::front_size() const {
  return amqp::WireReader(std::string_view(head_).substr(head_offset_ + 1)).u32();
}

Outcome<amqp::Frame> FrameSpool::front() {
  Outcome<> loaded = load(record_head_bytes);
  if (loaded) loaded = load(record_head_bytes + front_size());
  if (!loaded) return std::unexpected(loaded.error());
  return amqp::Frame{
      .type = static_cast<amqp::FrameType>(head_[head_offset_]),
      .payload = std::string_view(head_).substr(head_offset_ + record_head_bytes, front_size())};
}

void FrameSpool::pop() {
  const std::size_t size = record_head_bytes + front_size();
  head_offset_ += size;
  set_bytes(bytes_ - size);
  if (empty()) clear();
}

void FrameSpool::clear() {
  std::string().swap(head_);
  std::string().swap(tail_);
  files_.clear();
  head_offset_ = file_offset_ = 0;
  set_bytes(0);
}

void FrameSpool::set_bytes(std::uint64_t bytes) {
  allowance_->add_spooled(static_cast<std::int64_t>(bytes - bytes_));
  bytes_ = bytes;
}

}  // namespace warren::shovel
