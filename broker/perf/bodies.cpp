#include "broker/perf/bodies.h"

#include <fmt/format.h>

#include <array>
#include <cstring>
#include <random>
#include <utility>

#include "broker/amqp_codec/output_buffer.h"

namespace warren::perf {

namespace {

// Formatting each document would slow the publisher down, so they repeat after this many bytes.
// That is more than a batch, and far more than the 64 KiB in which LZ4 finds repetitions.
constexpr std::size_t distinct_json_bytes = 2u << 20;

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

std::string json_order(std::uint64_t& state) {
  constexpr std::array statuses{"created", "paid", "shipped", "delivered"};
  constexpr std::array cities{"Lisbon", "Nairobi", "Osaka", "Toronto", "Hamburg", "Santiago"};
  const auto below = [&](std::uint64_t end) { return random_word(state) % end; };
  return fmt::format(
      R"({{"order_id":"{:016x}","status":"{}","created_at":"2026-03-14T09:{:02}:{:02}Z",)"
      R"("customer":{{"email":"user{}@example.com","city":"{}"}},)"
      R"("sku":"SKU-{:04}","quantity":{},"price":{}.99,"currency":"EUR"}})",
      random_word(state), statuses.at(below(statuses.size())), below(60), below(60), below(100000),
      cities.at(below(cities.size())), below(10000), 1 + below(9), below(200));
}

// An array of as many orders as fit, padded with spaces. REQUIRES: size >= 2.
std::string json_document(std::uint64_t& state, std::size_t size) {
  std::string document = "[";
  for (std::string next = json_order(state); document.size() + next.size() < size;
       next = "," + json_order(state))
    document += next;
  document.resize(size - 1, ' ');
  return document + "]";
}

}  // namespace

Bodies::Bodies(std::size_t size, bool json)
    : size_(size), json_(json && size >= sizeof(std::int64_t) + 2), random_state_(random_seed()) {}

const Bytes& Bodies::next(std::int64_t timestamp_ns) {
  if (size_ < amqp::OutputBuffer::copy_limit) {
    small_buffer_.resize(size_);
    fill(small_buffer_.data(), timestamp_ns);
    body_ = Bytes(nullptr, small_buffer_);
  } else {
    std::string bytes(size_, '\0');
    fill(bytes.data(), timestamp_ns);
    body_ = Bytes(std::move(bytes));
  }
  return body_;
}

void Bodies::fill(char* bytes, std::int64_t timestamp_ns) {
  if (json_) {
    const std::size_t size = size_ - sizeof timestamp_ns;
    if (next_document_ >= distinct_json_bytes) next_document_ = 0;
    if (next_document_ == documents_.size()) documents_ += json_document(random_state_, size);
    next_document_ += documents_.copy(bytes + sizeof timestamp_ns, size, next_document_);
  } else {
    random_state_ = fill_randomly(random_state_, bytes, size_);
  }
  if (size_ >= sizeof timestamp_ns) std::memcpy(bytes, &timestamp_ns, sizeof timestamp_ns);
}

}  // namespace warren::perf
