// LogChecker: compares what the readers of a stream get with what its producers have sent. Each
// producer numbers its records from 0, so the stream must have them once, in order and without
// gaps.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "tests/simulation/world.h"

namespace warren::simulation {

struct LogRecord {
  std::uint64_t producer = 0;
  std::uint64_t number = 0;
  auto operator<=>(const LogRecord&) const = default;

  // A few are large enough for a batch of their own.
  std::string bytes() const;
  static std::optional<LogRecord> parse(std::string_view bytes);
};

class LogChecker {
 public:
  // For each producer, the number of the next record that one reader must get.
  using Expected = std::map<std::uint64_t, std::uint64_t>;

  explicit LogChecker(World& world) : world_(world) {}

  // The batch had the records from `first` to below `end`. `offset` is that of its first new one.
  void on_confirmed(LogRecord first, std::uint64_t end, std::optional<Ordinal> offset);
  void on_read(Expected& expected, Ordinal offset, std::string_view bytes);
  // A reader has read the whole stream, after the last confirm.
  void on_read_all(const Expected& expected);

  std::uint64_t confirmed_records(std::uint64_t producer) const;
  // The stream has at least the offsets below this.
  Ordinal known_end() const { return known_end_; }

 private:
  struct Confirm {
    LogRecord first;
    std::uint64_t end = 0;
  };

  void compare(Ordinal offset);

  World& world_;
  std::map<Ordinal, LogRecord> records_;
  std::map<LogRecord, Ordinal> offsets_;
  std::map<Ordinal, Confirm> confirms_;
  Expected confirmed_;
  Ordinal known_end_;
};

}  // namespace warren::simulation
