// Runs one fuzzer's function without libFuzzer, so that every build can do it: over its corpus,
// then over inputs made from that corpus by cutting, joining and changing bytes. The same seed
// makes the same inputs. It finds what a codec gets wrong near what is known; the preset "fuzz"
// explores.
//   corpus_NAME CORPUS_DIR [SEED [INPUTS]]
#include <algorithm>
#include <charconv>
#include <cstddef>
#include <cstdint>
#include <exception>
#include <filesystem>
#include <fstream>
#include <iostream>
#include <iterator>
#include <random>
#include <stdexcept>
#include <string>
#include <string_view>
#include <vector>

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size);

namespace {

constexpr std::size_t longest_input = 4096;

std::vector<std::string> read_corpus(const std::filesystem::path& folder) {
  std::vector<std::filesystem::path> files;
  for (const auto& entry : std::filesystem::directory_iterator(folder))
    files.push_back(entry.path());
  std::ranges::sort(files);  // else the seed would not say which inputs come
  std::vector<std::string> inputs;
  for (const auto& file : files) {
    std::ifstream in(file, std::ios::binary);
    inputs.emplace_back(std::istreambuf_iterator<char>(in), std::istreambuf_iterator<char>());
  }
  return inputs;
}

class Mutator {
 public:
  Mutator(const std::vector<std::string>& corpus, std::uint64_t seed)
      : corpus_(corpus), random_(seed) {}

  std::string next() {
    std::string input = any_input();
    for (std::size_t changes = 1 + below(4); changes > 0; --changes)
      change(input);
    input.resize(std::min(input.size(), longest_input));
    return input;
  }

 private:
  std::size_t below(std::size_t limit) { return random_() % limit; }
  const std::string& any_input() { return corpus_[below(corpus_.size())]; }

  void change(std::string& input) {
    const std::size_t at = below(input.size() + 1);
    switch (below(5)) {
      case 0:
        input.resize(at);
        break;
      case 1:
        input.insert(at, 1 + below(4), static_cast<char>(random_()));
        break;
      case 2:
        input.erase(at, 1 + below(8));
        break;
      case 3: {
        const std::string& other = any_input();
        input.replace(at, std::string::npos, other, below(other.size() + 1));
        break;
      }
      default:
        if (at < input.size()) input[at] = static_cast<char>(input[at] ^ (1 << below(8)));
    }
  }

  const std::vector<std::string>& corpus_;
  std::mt19937_64 random_;
};

void run(std::string_view input) {
  // In a block of its own, so that a sanitizer sees a read behind its end.
  const std::vector<std::uint8_t> bytes(input.begin(), input.end());
  LLVMFuzzerTestOneInput(bytes.data(), bytes.size());
}

std::uint64_t number(std::string_view text) {
  std::uint64_t value = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), value);
  if (error != std::errc() || end != text.data() + text.size())
    throw std::invalid_argument("not a number: " + std::string(text));
  return value;
}

}  // namespace

int main(int count, char** words) try {
  if (count < 2 || count > 4) {
    std::cerr << "usage: " << words[0] << " CORPUS_DIR [SEED [INPUTS]]\n";
    return 64;
  }
  const std::uint64_t seed = count > 2 ? number(words[2]) : 1;
  const std::uint64_t inputs = count > 3 ? number(words[3]) : 20000;
  const std::vector<std::string> corpus = read_corpus(words[1]);
  if (corpus.empty()) throw std::invalid_argument("no corpus in " + std::string(words[1]));
  for (const std::string& input : corpus)
    run(input);
  Mutator mutator(corpus, seed);
  for (std::uint64_t i = 0; i < inputs; ++i)
    run(mutator.next());
  std::cout << corpus.size() << " inputs of the corpus and " << inputs << " made from them, seed "
            << seed << '\n';
  return 0;
} catch (const std::exception& error) {
  std::cerr << words[0] << ": " << error.what() << '\n';
  return 1;
}
