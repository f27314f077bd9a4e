// Makes libFuzzer change whole steps of an input: see choices.h. Its own mutations mostly copy and
// repeat bytes, and so try few new commands.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <random>
#include <vector>

// NOLINTNEXTLINE(readability-identifier-naming): libFuzzer chooses the name.
extern "C" std::size_t LLVMFuzzerCustomMutator(std::uint8_t* data, std::size_t size,
                                               std::size_t max_size, unsigned seed) {
  constexpr std::size_t step_bytes = 4, max_bytes = 512;
  std::mt19937 random(seed);
  std::vector<std::uint8_t> input(data, data + size - size % step_bytes);
  const std::size_t kept = random() % (input.size() / step_bytes + 1) * step_bytes;
  std::vector<std::uint8_t> added(step_bytes << random() % 7);
  std::ranges::generate(added, [&] { return static_cast<std::uint8_t>(random()); });
  // A step's first byte is its kind. Many steps of a few kinds reach deeper states.
  if (const std::size_t period = random() % 8 * step_bytes; random() % 2 == 0)
    for (std::size_t at = period; at < added.size(); at += step_bytes)
      added[at] = added[at - period];
  if (random() % 2 == 0) input.resize(kept);
  input.insert(input.begin() + static_cast<std::ptrdiff_t>(kept), added.begin(), added.end());
  input.resize(std::min({input.size(), max_size, max_bytes}));
  std::ranges::copy(input, data);
  return input.size();
}
