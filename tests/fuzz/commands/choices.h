// Choices: turns a fuzzer's input into the decisions of a command generator. Each step has four
// bytes. Two of them are its first two decisions, and all four seed the others, so a mutation of
// one step leaves the later ones as they are.
//
// Never draw twice in one expression, except in a braced list: compilers differ in the order.
#pragma once

#include <fmt/format.h>

#include <cstdint>
#include <cstdlib>
#include <initializer_list>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "broker/base/codec.h"
#include "storage/integrity/crc32c.h"

namespace warren::fuzz {

inline constexpr std::uint64_t day_ms = 86'400'000;

class Choices {
 public:
  Choices(const std::uint8_t* data, std::size_t size)
      : steps_(std::string_view(reinterpret_cast<const char*>(data), size).substr(0, max_bytes)) {}

  // Returns false at the end of the input.
  bool next_step() {
    random_ = step_ = steps_.u32_be();
    draws_ = 0;
    return steps_.ok();
  }

  std::uint32_t below(std::uint64_t count) {
    random_ = random_ * 6364136223846793005u + 1442695040888963407u;  // Knuth's MMIX generator
    const std::uint64_t bits = ++draws_ <= 2 ? (step_ >> (32 - 8 * draws_)) & 0xff : random_ >> 33;
    return static_cast<std::uint32_t>(bits % count);
  }
  bool one_in(std::uint64_t count) { return below(count) == count - 1; }
  template <typename T>
  T one_of(std::initializer_list<T> values) {
    return values.begin()[below(values.size())];
  }
  template <typename Enum>
  Enum up_to(Enum last) {
    return static_cast<Enum>(below(std::to_underlying(last) + 1u));
  }

  // At or just above a boundary, and at most ten years in milliseconds.
  std::uint64_t number() {
    const auto bound =
        one_of<std::uint64_t>({0, 0, 9, 127, 999, day_ms, 7 * day_ms, UINT32_MAX, 3649 * day_ms});
    return bound + below(3);
  }
  // The same, or close to the highest value that is accepted.
  template <typename T>
  T number(T highest) {
    if (one_in(8)) return static_cast<T>(highest - static_cast<T>(below(3)));
    const std::uint64_t value = number();
    return std::cmp_less(value, highest) ? static_cast<T>(value) : highest;
  }
  std::optional<std::uint64_t> limit(std::uint64_t highest = INT64_MAX) {
    return one_in(2) ? std::optional(number(highest)) : std::nullopt;
  }
  // There are few, so that commands often refer to the same object.
  std::string name() { return one_in(16) ? std::string(255, 'n') : one_of({"a", "a", "b", "c"}); }

  // Adds an outcome or a state to the digest that is compared with a release's.
  void record(std::string_view result) {
    digest_ = storage::crc32c_extend(digest_, result.data(), result.size());
  }
  static bool is_compared_with_release() { return std::getenv("WARREN_FUZZ_DIGEST") != nullptr; }
  void print_digest() const {
    if (is_compared_with_release()) fmt::print("{:08x}\n", digest_);
  }

 private:
  static constexpr std::size_t max_bytes = 1024;  // longer inputs find less in the same time

  ByteReader steps_;
  std::uint32_t step_ = 0, draws_ = 0, digest_ = 0;
  std::uint64_t random_ = 0;
};

}  // namespace warren::fuzz
