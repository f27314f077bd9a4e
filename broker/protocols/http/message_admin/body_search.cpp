#include "broker/protocols/http/message_admin/body_search.h"

#include <algorithm>
#include <array>
#include <boost/beast/zlib/error.hpp>
#include <boost/beast/zlib/inflate_stream.hpp>
#include <cstdint>
#include <cstring>
#include <optional>
#include <utility>

#include "broker/base/codec.h"

namespace warren::http {

namespace {

constexpr std::size_t gzip_trailer_bytes = 8;

// Unlike std::string_view::find, memmem takes linear time on any input.
bool has_text(std::string_view bytes, std::string_view text) {
  return bytes.size() >= text.size() &&
         ::memmem(bytes.data(), bytes.size(), text.data(), text.size()) != nullptr;
}

// RFC 1952 §2.3. Returns nothing if the header is truncated.
std::optional<std::string_view> after_gzip_header(std::string_view bytes) {
  constexpr std::uint8_t has_crc = 2, has_extra = 4, has_name = 8, has_comment = 16;
  ByteReader in(bytes);
  in.raw(3);
  const std::uint8_t flags = in.u8();
  in.raw(6);
  if ((flags & has_extra) != 0) {
    const std::size_t low = in.u8();
    in.raw(low | std::size_t{in.u8()} << 8);
  }
  for (const std::uint8_t field : {has_name, has_comment})
    if ((flags & field) != 0) in.raw(std::min(in.rest().find('\0'), in.remaining()) + 1);
  if ((flags & has_crc) != 0) in.raw(2);
  return in.ok() ? std::optional(in.rest()) : std::nullopt;
}

// RFC 1950 §2.2
bool has_zlib_header(std::string_view bytes) {
  ByteReader in(bytes);
  const unsigned method = in.u8(), flags = in.u8();
  return in.ok() && (method & 0x0f) == 8 && (method << 8 | flags) % 31 == 0;
}

// Spring AMQP appends the previous encoding, as in "gzip:UTF-8".
bool is_encoding(std::string_view encoding, std::initializer_list<std::string_view> names) {
  return std::ranges::count(names, encoding.substr(0, encoding.find_first_of(":,; "))) > 0;
}

}  // namespace

struct BodySearch::Decompressor {
  boost::beast::zlib::inflate_stream stream;
  std::string tail;
  bool has_ended = false;
  std::size_t bytes_after_end = 0;
};

BodySearch::BodySearch(std::string_view text, std::string_view content_encoding)
    : text_(text), encoding_(content_encoding) {}

BodySearch::~BodySearch() = default;

void BodySearch::add(std::string_view piece, bool is_last) {
  look(tail_, piece, is_last);
  if (is_found_) return;
  if (!std::exchange(has_begun_, true) && !piece.empty()) piece = start_decompressing(piece);
  if (decompressor_) decompress(piece);
  // More than a trailer is a further gzip member.
  if (decompressor_ && is_last)
    is_complete_ = decompressor_->has_ended && decompressor_->bytes_after_end <= gzip_trailer_bytes;
}

// Returns the bytes after the header. gzip is recognised by its first bytes, because MQTT and many
// clients do not name an encoding.
std::string_view BodySearch::start_decompressing(std::string_view first) {
  std::optional<std::string_view> data;
  if (first.starts_with("\x1f\x8b\x08"))
    data = after_gzip_header(first);
  else if (is_encoding(encoding_, {"deflate", "zlib", "gzip"}))
    data = first.substr(has_zlib_header(first) ? 2 : 0);
  else if (!is_encoding(encoding_,
                        {"br", "bzip2", "compress", "lz4", "snappy", "xz", "zip", "zstd"}))
    return first;
  is_complete_ = false;
  if (data) decompressor_ = std::make_unique<Decompressor>();
  return data.value_or(first);
}

void BodySearch::decompress(std::string_view piece) {
  namespace zlib = boost::beast::zlib;
  std::array<char, 64u << 10> out;
  zlib::z_params step{};
  step.next_in = piece.data();
  step.avail_in = piece.size();
  while (!decompressor_->has_ended && !is_found_) {
    step.next_out = out.data();
    step.avail_out = out.size();
    boost::beast::error_code error;
    decompressor_->stream.write(step, zlib::Flush::sync, error);
    const std::size_t size = out.size() - step.avail_out;
    decompressed_bytes_ += size;
    look(decompressor_->tail, {out.data(), size}, false);
    if (error == zlib::error::need_buffers) return;
    decompressor_->has_ended = error == zlib::error::end_of_stream;
    if (!decompressor_->has_ended && (error || decompressed_bytes_ > max_decompressed_bytes))
      return decompressor_.reset();
  }
  decompressor_->bytes_after_end += step.avail_in;
}

void BodySearch::look(std::string& tail, std::string_view piece, bool is_last) {
  const std::size_t overlap = text_.size() - 1;
  if (!tail.empty() || !is_last) is_found_ |= has_text(tail += piece.substr(0, overlap), text_);
  is_found_ |= has_text(piece, text_);
  if (is_last) return;
  if (piece.size() > overlap)
    tail = piece.substr(piece.size() - overlap);
  else
    tail.erase(0, tail.size() - std::min(tail.size(), overlap));
}

}  // namespace warren::http
