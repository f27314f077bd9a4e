// RandomBodies: message bodies that no compression shrinks. Each is a different slice of one random
// block, so making one costs only a copy. Pure: one thread.
#pragma once

#include <cstddef>
#include <random>
#include <string>
#include <string_view>

namespace warren::perf {

class RandomBodies {
 public:
  // The view is valid until the next call.
  std::string_view next(std::size_t size) {
    while (block_.size() < period_bytes + size) {
      const auto word = generator_();
      block_.append(reinterpret_cast<const char*>(&word), sizeof word);
    }
    position_ = (position_ + size) % period_bytes;
    return std::string_view(block_).substr(position_, size);
  }

 private:
  static constexpr std::size_t period_bytes = 8 << 20;  // above the windows of LZ4 and zstd

  std::mt19937_64 generator_{std::random_device()()};
  std::string block_;
  std::size_t position_ = 0;
};

}  // namespace warren::perf
