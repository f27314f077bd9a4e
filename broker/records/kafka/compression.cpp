#include "broker/records/kafka/compression.h"

#include <libdeflate.h>
#include <lz4frame.h>
#include <snappy-c.h>
#include <zstd.h>
#include <zstd_errors.h>

#include <algorithm>
#include <memory>

#include "broker/amqp_codec/wire.h"
#include "broker/base/check.h"

namespace warren::records::kafka {

namespace {

// A magic number, the version 1, and the oldest version that can read it. Blocks follow, each after
// its size as a big-endian u32.
constexpr std::string_view snappy_java_header{"\x82SNAPPY\0\0\0\0\1\0\0\0\1", 16};
constexpr std::size_t snappy_java_magic_bytes = 8, snappy_java_block_bytes = 32u << 10;
// These formats cannot shrink data by more. A larger announced size gets no memory.
constexpr std::size_t snappy_max_ratio = 32, gzip_max_ratio = 1032;
constexpr std::size_t guessed_ratio = 8, least_room_bytes = 4096;
constexpr int gzip_level = 6, zstd_level = 3;

template <typename Context, typename Free>
auto owned_context(Context* context, Free free) {
  CHECK(context != nullptr, "out of memory");
  return std::unique_ptr<Context, Free>(context, free);
}

// The room for data whose size is not known.
class GrowingOutput {
 public:
  GrowingOutput(std::string& out, std::size_t guess, std::size_t max_bytes)
      : out_(out), max_bytes_(max_bytes) {
    out_.resize(std::min(std::max(guess, least_room_bytes), max_bytes));
  }
  ~GrowingOutput() { out_.resize(used_); }

  char* next() { return out_.data() + used_; }
  std::size_t room() const { return out_.size() - used_; }
  void add(std::size_t bytes) { used_ += bytes; }
  // Returns false at the limit.
  bool grow() {
    if (out_.size() == max_bytes_) return false;
    out_.resize(std::min(4 * out_.size(), max_bytes_));
    return true;
  }

 private:
  std::string& out_;
  const std::size_t max_bytes_;
  std::size_t used_ = 0;
};

// A member ends with its size, as a little-endian u32.
std::size_t guess_gzip_size(std::string_view data) {
  std::size_t size = 0;
  for (std::size_t i = 1; i <= std::min<std::size_t>(4, data.size()); ++i)
    size = size << 8 | static_cast<std::uint8_t>(data[data.size() - i]);
  return std::min(size, data.size() * gzip_max_ratio);
}

Unpacking unpack_gzip(std::string_view data, GrowingOutput out) {
  const auto context = owned_context(libdeflate_alloc_decompressor(), libdeflate_free_decompressor);
  while (!data.empty()) {
    std::size_t read = 0, written = 0;
    const libdeflate_result result = libdeflate_gzip_decompress_ex(
        context.get(), data.data(), data.size(), out.next(), out.room(), &read, &written);
    if (result == LIBDEFLATE_INSUFFICIENT_SPACE) {
      if (!out.grow()) return Unpacking::too_large;
      continue;
    }
    if (result != LIBDEFLATE_SUCCESS) return Unpacking::malformed;
    data.remove_prefix(read);
    out.add(written);
  }
  return Unpacking::done;
}

Unpacking unpack_lz4(std::string_view data, GrowingOutput out) {
  LZ4F_dctx* made = nullptr;
  LZ4F_createDecompressionContext(&made, LZ4F_VERSION);
  const auto context = owned_context(made, LZ4F_freeDecompressionContext);
  std::size_t expected = 0;  // more bytes of the current frame
  while (!data.empty() || expected > 0) {
    std::size_t read = data.size(), written = out.room();
    expected = LZ4F_decompress(context.get(), out.next(), &written, data.data(), &read, nullptr);
    if (LZ4F_isError(expected) != 0) return Unpacking::malformed;
    data.remove_prefix(read);
    out.add(written);
    if (read + written > 0) continue;
    if (out.room() > 0) return Unpacking::malformed;
    if (!out.grow()) return Unpacking::too_large;
  }
  return Unpacking::done;
}

std::size_t guess_zstd_size(std::string_view data) {
  const unsigned long long size = ZSTD_getFrameContentSize(data.data(), data.size());
  return size < ZSTD_CONTENTSIZE_ERROR ? size : data.size() * guessed_ratio;
}

// One call needs no memory for the window that a frame announces, unlike streaming.
Unpacking unpack_zstd(std::string_view data, GrowingOutput out) {
  const auto context = owned_context(ZSTD_createDCtx(), ZSTD_freeDCtx);
  do {
    const std::size_t result =
        ZSTD_decompressDCtx(context.get(), out.next(), out.room(), data.data(), data.size());
    if (ZSTD_isError(result) == 0) {
      out.add(result);
      return Unpacking::done;
    }
    if (ZSTD_getErrorCode(result) != ZSTD_error_dstSize_tooSmall) return Unpacking::malformed;
  } while (out.grow());
  return Unpacking::too_large;
}

Unpacking append_snappy_block(std::string_view block, std::size_t max_bytes, std::string& out) {
  std::size_t size = 0;
  if (snappy_uncompressed_length(block.data(), block.size(), &size) != SNAPPY_OK ||
      size > block.size() * snappy_max_ratio)
    return Unpacking::malformed;
  const std::size_t start = out.size();
  if (size > max_bytes - start) return Unpacking::too_large;
  out.resize(start + size);
  return snappy_uncompress(block.data(), block.size(), out.data() + start, &size) == SNAPPY_OK
             ? Unpacking::done
             : Unpacking::malformed;
}

Unpacking unpack_snappy(std::string_view data, std::size_t max_bytes, std::string& out) {
  const std::string_view magic = snappy_java_header.substr(0, snappy_java_magic_bytes);
  if (!data.starts_with(magic)) return append_snappy_block(data, max_bytes, out);
  amqp::WireReader in(data);
  while (!in.at_end()) {
    if (in.rest().starts_with(magic))
      in.raw(snappy_java_header.size());
    else if (const Unpacking added = append_snappy_block(in.long_string(), max_bytes, out);
             added != Unpacking::done)
      return added;
  }
  return in.ok() ? Unpacking::done : Unpacking::malformed;
}

// Appends what `write(to, room)` writes, whose size it returns.
void append_packed(std::string& out, std::size_t bound, auto write) {
  const std::size_t start = out.size();
  out.resize(start + bound);
  const std::size_t size = write(out.data() + start, bound);
  CHECK(size > 0 && size <= bound, "compression failed with {}", size);
  out.resize(start + size);
}

void pack_gzip(std::string_view records, std::string& out) {
  const auto context =
      owned_context(libdeflate_alloc_compressor(gzip_level), libdeflate_free_compressor);
  append_packed(out, libdeflate_gzip_compress_bound(context.get(), records.size()),
                [&](char* to, std::size_t room) {
                  return libdeflate_gzip_compress(context.get(), records.data(), records.size(), to,
                                                  room);
                });
}

void pack_snappy(std::string_view records, std::string& out) {
  out += snappy_java_header;
  while (!records.empty()) {
    const std::string_view block = records.substr(0, snappy_java_block_bytes);
    records.remove_prefix(block.size());
    append_packed(out, 4 + snappy_max_compressed_length(block.size()),
                  [block](char* to, std::size_t room) {
                    std::size_t size = room - 4;
                    CHECK(snappy_compress(block.data(), block.size(), to + 4, &size) == SNAPPY_OK);
                    amqp::store_big_endian<4>(to, size);
                    return 4 + size;
                  });
  }
}

// The Java client reads only independent blocks.
void pack_lz4(std::string_view records, std::string& out) {
  LZ4F_preferences_t preferences{};
  preferences.frameInfo.blockSizeID = LZ4F_max64KB;
  preferences.frameInfo.blockMode = LZ4F_blockIndependent;
  append_packed(out, LZ4F_compressFrameBound(records.size(), &preferences),
                [&](char* to, std::size_t room) {
                  return LZ4F_compressFrame(to, room, records.data(), records.size(), &preferences);
                });
}

void pack_zstd(std::string_view records, std::string& out) {
  append_packed(out, ZSTD_compressBound(records.size()), [records](char* to, std::size_t room) {
    return ZSTD_compress(to, room, records.data(), records.size(), zstd_level);
  });
}

}  // namespace

Unpacking unpack_records(Compression compression, std::string_view data, std::size_t max_bytes,
                         std::string& out) {
  out.clear();
  if (data.empty()) return Unpacking::malformed;
  switch (compression) {
    case Compression::gzip:
      return unpack_gzip(data, {out, guess_gzip_size(data), max_bytes});
    case Compression::snappy:
      return unpack_snappy(data, max_bytes, out);
    case Compression::lz4:
      return unpack_lz4(data, {out, data.size() * guessed_ratio, max_bytes});
    case Compression::zstd:
      return unpack_zstd(data, {out, guess_zstd_size(data), max_bytes});
    default:
      return Unpacking::malformed;
  }
}

void pack_records(Compression compression, std::string_view records, std::string& out) {
  if (compression == Compression::gzip) return pack_gzip(records, out);
  if (compression == Compression::snappy) return pack_snappy(records, out);
  if (compression == Compression::lz4) return pack_lz4(records, out);
  CHECK(compression == Compression::zstd);
  pack_zstd(records, out);
}

}  // namespace warren::records::kafka
