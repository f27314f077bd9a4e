#include "broker/perf/bodies.h"

#include <cstring>
#include <random>
#include <utility>

#include "broker/amqp_codec/output_buffer.h"

namespace warren::perf {

namespace {

std::uint64_t random_seed() {
  std::random_device device;
  return std::uniform_int_distribution<std::uint64_t>()(device);
}

// SplitMix64, which is several times as fast as the engines of <random>.
std::uint64_t random_word(std::uint64_t& state) {
  state += 0x9e3779b97f4a7c15;
  std::uint64_t word = (state ^ (state >> 30)) * 0xbf58476d1ce4e5b9;
  word = (word ^ (word >> 27)) * 0x94d049bb133111eb;
  return word ^ (word >> 31);
}

// Returns the generator's new state.
std::uint64_t fill_randomly(std::uint64_t state, char* bytes, std::size_t size) {
  for (; size >= sizeof state; bytes += sizeof state, size -= sizeof state) {
    const std::uint64_t word = random_word(state);
    std::memcpy(bytes, &word, sizeof word);
  }
  const std::uint64_t last = random_word(state);
  std::memcpy(bytes, &last, size);
  return state;
}

}  // namespace

Bodies::Bodies(std::size_t size, bool random)
    : size_(size), random_(random), random_state_(random_seed()) {}

const Bytes& Bodies::next(std::int64_t timestamp_ns) {
  if (!random_ && !body_.empty() && timestamp_ns == timestamp_ns_) return body_;
  timestamp_ns_ = timestamp_ns;
  if (size_ < amqp::OutputBuffer::copy_limit) {
    small_buffer_.resize(size_, 'x');
    fill(small_buffer_.data());
    body_ = Bytes(nullptr, small_buffer_);
  } else {
    std::string bytes(size_, 'x');
    fill(bytes.data());
    body_ = Bytes(std::move(bytes));
  }
  return body_;
}

void Bodies::fill(char* bytes) {
  if (random_) random_state_ = fill_randomly(random_state_, bytes, size_);
  if (size_ >= sizeof timestamp_ns_) std::memcpy(bytes, &timestamp_ns_, sizeof timestamp_ns_);
}

}  // namespace warren::perf
