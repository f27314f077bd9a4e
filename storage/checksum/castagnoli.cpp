#include "storage/checksum/castagnoli.h"

#include <array>
#include <cstring>

namespace warren::storage {

namespace {

constexpr std::array<std::uint32_t, 256> make_table() {
  std::array<std::uint32_t, 256> table{};
  for (std::uint32_t i = 0; i < 256; ++i) {
    std::uint32_t crc = i;
    for (int bit = 0; bit < 8; ++bit)
      crc = (crc >> 1) ^ ((crc & 1) ? 0x82f63b78u : 0);
    table[i] = crc;
  }
  return table;
}

constexpr std::array<std::uint32_t, 256> table = make_table();

std::uint32_t by_table(std::uint32_t crc, const char* data, std::size_t size) {
  for (std::size_t i = 0; i < size; ++i)
    crc = table[(crc ^ static_cast<unsigned char>(data[i])) & 0xff] ^ (crc >> 8);
  return crc;
}

#if defined(__x86_64__)
// The instruction takes three cycles, but one can start in each. Three adjacent stripes are
// therefore computed side by side, and then joined.
constexpr std::size_t stripe_bytes = 512;

// Lookup tables, one for each byte of a CRC, that advance the CRC over `stripe_bytes` zero bytes.
// The CRC of two adjacent stripes is the advanced CRC of the first, XOR the CRC of the second.
constexpr std::array<std::array<std::uint32_t, 256>, 4> make_stripe_tables() {
  std::array<std::array<std::uint32_t, 256>, 4> tables{};
  for (std::size_t bit = 0; bit < 32; ++bit) {
    std::uint32_t crc = 1u << bit;
    for (std::size_t i = 0; i < stripe_bytes; ++i)
      crc = table[crc & 0xff] ^ (crc >> 8);
    const std::size_t mask = std::size_t{1} << bit % 8;
    for (std::size_t lower = 0; lower < mask; ++lower)
      tables[bit / 8][mask | lower] = crc ^ tables[bit / 8][lower];
  }
  return tables;
}

std::uint64_t past_stripe(std::uint64_t crc) {
  static constexpr auto tables = make_stripe_tables();
  return tables[0][crc & 0xff] ^ tables[1][crc >> 8 & 0xff] ^ tables[2][crc >> 16 & 0xff] ^
         tables[3][crc >> 24 & 0xff];
}

std::uint64_t word_at(const char* data) {
  std::uint64_t word;
  std::memcpy(&word, data, sizeof word);
  return word;
}

__attribute__((target("sse4.2"))) std::uint32_t by_instruction(std::uint32_t crc, const char* data,
                                                               std::size_t size) {
  std::uint64_t wide = crc;
  for (; size >= 3 * stripe_bytes; size -= 3 * stripe_bytes, data += 3 * stripe_bytes) {
    std::uint64_t second = 0, third = 0;
    for (const char* at = data; at < data + stripe_bytes; at += 8) {
      wide = __builtin_ia32_crc32di(wide, word_at(at));
      second = __builtin_ia32_crc32di(second, word_at(at + stripe_bytes));
      third = __builtin_ia32_crc32di(third, word_at(at + 2 * stripe_bytes));
    }
    wide = past_stripe(past_stripe(wide) ^ second) ^ third;
  }
  for (; size >= 8; size -= 8, data += 8)
    wide = __builtin_ia32_crc32di(wide, word_at(data));
  crc = static_cast<std::uint32_t>(wide);
  for (; size > 0; --size, ++data)
    crc = __builtin_ia32_crc32qi(crc, static_cast<unsigned char>(*data));
  return crc;
}

bool has_instruction() {
  static const bool has = __builtin_cpu_supports("sse4.2");
  return has;
}
#endif

}  // namespace

std::uint32_t castagnoli_extend(std::uint32_t crc, const char* data, std::size_t size) {
#if defined(__x86_64__)
  if (has_instruction()) return ~by_instruction(~crc, data, size);
#endif
  return ~by_table(~crc, data, size);
}

}  // namespace warren::storage
