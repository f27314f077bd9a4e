#include "broker/records/decompressor.h"

#include <libdeflate.h>
#include <lz4frame.h>
#include <snappy-c.h>
#include <zstd.h>

#include <algorithm>
#include <array>
#include <cstdint>
#include <optional>
#include <utility>

#include "broker/base/check.h"
#include "storage/checksum/castagnoli.h"

namespace warren::records {

namespace {

template <auto release>
struct Release {
  void operator()(auto* context) const { release(context); }
};

std::uint32_t little_endian(std::string_view bytes) {
  std::uint32_t value = 0;
  for (std::size_t i = 0; i < bytes.size(); ++i)
    value |= std::uint32_t{static_cast<std::uint8_t>(bytes[i])} << (8 * i);
  return value;
}

bool decompress_gzip(libdeflate_decompressor* context, std::string_view data, std::span<char> out) {
  while (!data.empty()) {
    std::size_t read = 0, written = 0;
    if (libdeflate_gzip_decompress_ex(context, data.data(), data.size(), out.data(), out.size(),
                                      &read, &written) != LIBDEFLATE_SUCCESS)
      return false;
    data.remove_prefix(read);
    out = out.subspan(written);
  }
  return out.empty();
}

bool decompress_lz4(LZ4F_dctx* context, std::string_view data, std::span<char> out) {
  LZ4F_resetDecompressionContext(context);
  std::size_t expected = 0;  // more bytes of the current frame
  while (!data.empty()) {
    std::size_t read = data.size(), written = out.size();
    expected = LZ4F_decompress(context, out.data(), &written, data.data(), &read, nullptr);
    if (LZ4F_isError(expected) != 0 || read + written == 0) return false;
    data.remove_prefix(read);
    out = out.subspan(written);
  }
  return expected == 0 && out.empty();
}

// --- Snappy's library reads only the blocks of its framing format, which is a sequence of
//
//   | type u8 | size u24 | contents |     little-endian
//
// The contents of a block are a masked CRC-32C of its uncompressed bytes, and its data.

constexpr std::string_view snappy_identifier{"\xff\x06\x00\x00sNaPpY", 10};
constexpr std::uint8_t snappy_compressed = 0, snappy_stored = 1, snappy_first_skippable = 0x80;
constexpr std::size_t snappy_max_block_bytes = 65536;

std::uint32_t snappy_checksum(std::span<const char> bytes) {
  const std::uint32_t crc = storage::castagnoli_extend(0, bytes.data(), bytes.size());
  return (crc >> 15 | crc << 17) + 0xa282ead8;
}

// Returns how many bytes it has written.
std::optional<std::size_t> decompress_snappy_block(std::uint8_t type, std::string_view contents,
                                                   std::span<char> out) {
  if (contents.size() < 4) return std::nullopt;
  const std::string_view data = contents.substr(4);
  std::size_t size = std::min(out.size(), snappy_max_block_bytes);
  if (type == snappy_compressed) {
    if (snappy_uncompress(data.data(), data.size(), out.data(), &size) != SNAPPY_OK)
      return std::nullopt;
  } else {
    if (type != snappy_stored || data.size() > size) return std::nullopt;
    size = data.copy(out.data(), data.size());
  }
  if (snappy_checksum(out.first(size)) != little_endian(contents.substr(0, 4))) return std::nullopt;
  return size;
}

bool decompress_snappy(std::string_view data, std::span<char> out) {
  if (!data.starts_with(snappy_identifier)) return false;
  while (data.size() >= 4) {
    const auto type = static_cast<std::uint8_t>(data.front());
    const std::size_t size = little_endian(data.substr(1, 3));
    data.remove_prefix(4);
    if (size > data.size()) return false;
    if (type < snappy_first_skippable) {
      const auto written = decompress_snappy_block(type, data.substr(0, size), out);
      if (!written) return false;
      out = out.subspan(*written);
    }
    data.remove_prefix(size);
  }
  return data.empty() && out.empty();
}

}  // namespace

// Each is created when it is first needed.
struct Decompressor::Contexts {
  std::unique_ptr<libdeflate_decompressor, Release<libdeflate_free_decompressor>> gzip;
  std::unique_ptr<LZ4F_dctx, Release<LZ4F_freeDecompressionContext>> lz4;
  std::unique_ptr<ZSTD_DCtx, Release<ZSTD_freeDCtx>> zstd;
};

Decompressor::Decompressor() = default;
Decompressor::~Decompressor() = default;

bool Decompressor::decompress(Compression compression, std::string_view data, std::span<char> out) {
  if (!contexts_) contexts_ = std::make_unique<Contexts>();
  auto& [gzip, lz4, zstd] = *contexts_;
  switch (compression) {
    case Compression::gzip:
      if (!gzip) gzip.reset(libdeflate_alloc_decompressor());
      CHECK(gzip != nullptr, "out of memory");
      return decompress_gzip(gzip.get(), data, out);
    case Compression::snappy:
      return decompress_snappy(data, out);
    case Compression::lz4:
      if (LZ4F_dctx* made = nullptr; !lz4) {
        LZ4F_createDecompressionContext(&made, LZ4F_VERSION);
        lz4.reset(made);
      }
      CHECK(lz4 != nullptr, "out of memory");
      return decompress_lz4(lz4.get(), data, out);
    case Compression::zstd:
      if (!zstd) zstd.reset(ZSTD_createDCtx());
      CHECK(zstd != nullptr, "out of memory");
      return ZSTD_decompressDCtx(zstd.get(), out.data(), out.size(), data.data(), data.size()) ==
             out.size();
    default:
      return false;
  }
}

std::string_view name_of(Compression compression) {
  constexpr std::array<std::string_view, 5> names{"none", "gzip", "Snappy", "LZ4", "zstd"};
  return compression <= Compression::zstd ? names[std::to_underlying(compression)] : "unknown";
}

}  // namespace warren::records
