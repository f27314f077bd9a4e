// The simulation's command line: --seed N replays one run (--trace tells its story), --seeds A..B
// runs a range (--every Nth of it), --jobs at a time. Fails on any violation, and if a kind of
// fault never happened in a whole range.
#include <fmt/format.h>
#include <sys/wait.h>
#include <unistd.h>

#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <map>
#include <string>
#include <string_view>
#include <utility>

#include "tests/simulation/mutation.h"
#include "tests/simulation/run.h"

namespace {

using warren::simulation::RunResult;
using warren::simulation::Tally;

struct Options {
  std::uint64_t first = 1, last = 20, every = 1;
  unsigned jobs = 1;
  bool trace = false;
  bool calm = false;     // no faults at all
  std::string expected;  // a mutation must be caught by a violation that says this
  std::string program;
};

bool parse(int argc, char** argv, Options& options) {
  options.program = argv[0];
  for (int i = 1; i < argc; ++i) {
    std::string_view arg = argv[i];
    std::string value = i + 1 < argc ? argv[i + 1] : "";
    if (arg == "--trace") {
      options.trace = true;
    } else if (arg == "--calm") {
      options.calm = true;
    } else if (arg == "--expect" && !value.empty()) {
      options.expected = value, ++i;
    } else if (arg == "--mutation" && !value.empty()) {
      warren::simulation::mutation = argv[++i];
      options.program += " --mutation " + value;
    } else if (arg == "--seed" && !value.empty()) {
      options.first = options.last = std::strtoull(value.c_str(), nullptr, 10), ++i;
    } else if (arg == "--every" && !value.empty()) {
      options.every = std::strtoull(value.c_str(), nullptr, 10), ++i;
    } else if (arg == "--jobs" && !value.empty()) {
      options.jobs = static_cast<unsigned>(std::strtoul(value.c_str(), nullptr, 10)), ++i;
    } else if (auto dots = value.find(".."); arg == "--seeds" && dots != std::string::npos) {
      options.first = std::strtoull(value.c_str(), nullptr, 10);
      options.last = std::strtoull(value.c_str() + dots + 2, nullptr, 10), ++i;
    } else {
      return false;
    }
  }
  return options.first <= options.last && options.jobs > 0 && options.every > 0;
}

// With what a seed's process ends.
enum Ending : int { good = 0, violated = 1, violated_as_expected = 2 };

// One seed, in a process of its own, so that a failed CHECK ends this seed alone.
Ending run_one(const Options& options, std::uint64_t seed, std::FILE* out) {
  RunResult result = warren::simulation::run(seed, options.trace, options.calm);
  for (const auto& [kind, count] : result.tally)
    fmt::print(out, "{} {}\n", count, kind);
  std::fflush(out);
  if (result.violations.empty()) return good;
  const std::string& first = result.violations.front();
  fmt::print(stderr, "seed {}: {}\n", seed, first);
  const bool is_expected = !options.expected.empty() && first.contains(options.expected);
  return is_expected ? violated_as_expected : violated;
}

void read_tally(std::FILE* in, Tally& total) {
  char line[256];
  std::rewind(in);
  while (std::fgets(line, sizeof line, in) != nullptr) {
    char* rest = nullptr;
    std::uint64_t count = std::strtoull(line, &rest, 10);
    std::string kind(rest + 1);
    kind.pop_back();
    total[kind] += count;
  }
}

// The seeds, `jobs` at a time.
class Seeds {
 public:
  explicit Seeds(const Options& options) : options_(options), next_(options.first) {}

  // How many went wrong. No more are started once one shows the violation that is expected.
  unsigned run() {
    unsigned wrong = 0;
    while (next_ <= options_.last || !running_.empty()) {
      while (next_ <= options_.last && running_.size() < options_.jobs)
        start(std::exchange(next_, next_ + options_.every));
      if (!finish_one()) ++wrong;
      if (caught_) break;
    }
    for (const auto& [pid, one] : running_)
      kill(pid, SIGKILL);
    return wrong;
  }
  bool caught() const { return caught_; }
  const Tally& total() const { return total_; }

 private:
  struct Running {
    std::uint64_t seed;
    std::FILE* tally;
  };

  void start(std::uint64_t seed) {
    std::FILE* file = std::tmpfile();
    pid_t pid = fork();
    if (pid == 0) std::_Exit(run_one(options_, seed, file));
    running_[pid] = {seed, file};
  }

  bool finish_one() {
    int status = 0;
    auto ended = running_.extract(waitpid(-1, &status, 0));
    if (ended.empty()) return false;
    const auto& [seed, file] = ended.mapped();
    read_tally(file, total_);
    std::fclose(file);
    if (WIFEXITED(status) && WEXITSTATUS(status) == good) return true;
    if (WIFEXITED(status) && WEXITSTATUS(status) == violated_as_expected) caught_ = true;
    if (WIFSIGNALED(status))
      fmt::print(stderr, "seed {}: ended by signal {}\n", seed, WTERMSIG(status));
    fmt::print(stderr, "  again: {} --seed {} --trace\n", options_.program, seed);
    return false;
  }

  const Options& options_;
  std::uint64_t next_;
  std::map<pid_t, Running> running_;
  Tally total_;
  bool caught_ = false;
};

}  // namespace

int main(int argc, char** argv) {
  Options options;
  if (!parse(argc, argv, options)) {
    fmt::print(stderr,
               "{} [--seed N | --seeds A..B [--every N]] [--jobs N] [--calm] [--trace] "
               "[--mutation NAME] [--expect TEXT]\n",
               argv[0]);
    return 2;
  }
  Seeds seeds(options);
  unsigned wrong = seeds.run();
  Tally total = seeds.total();
  for (const auto& [kind, count] : total)
    fmt::print("{:>12} {}\n", count, kind);
  if (!options.expected.empty()) {
    fmt::print("{}: {}\n", seeds.caught() ? "caught" : "NOT caught", options.expected);
    return seeds.caught() ? 0 : 1;
  }
  bool all_good = wrong == 0;
  const std::uint64_t count = (options.last - options.first) / options.every + 1;
  if (count >= 100 && options.every == 1)  // some kinds belong to certain seeds
    for (const std::string& kind : warren::simulation::required_faults)
      if (total[kind] == 0) {
        fmt::print(stderr, "never happened: {}\n", kind);
        all_good = false;
      }
  fmt::print("{} seeds, {} wrong: {}\n", count, wrong, all_good ? "good" : "FAILED");
  return all_good ? 0 : 1;
}
