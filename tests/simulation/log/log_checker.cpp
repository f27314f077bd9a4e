#include "tests/simulation/log/log_checker.h"

#include <fmt/format.h>

#include <algorithm>

#include "broker/base/codec.h"

namespace warren::simulation {

std::string LogRecord::bytes() const {
  ByteWriter out;
  out.varint(producer);
  out.varint(number);
  out.raw(std::string(number % 41 == 7 ? 700 : number % 30, 'r'));
  return out.take();
}

std::optional<LogRecord> LogRecord::parse(std::string_view bytes) {
  ByteReader in(bytes);
  const LogRecord record{in.varint(), in.varint()};
  return record.bytes() == bytes ? std::optional(record) : std::nullopt;
}

void LogChecker::on_confirmed(LogRecord first, std::uint64_t end, std::optional<Ordinal> offset) {
  confirmed_[first.producer] = std::max(confirmed_[first.producer], end);
  if (!offset) return;
  if (!confirms_.try_emplace(*offset, first, end).second)
    world_.violation(fmt::format("two batches were confirmed with offset {}", *offset));
  known_end_ = std::max(known_end_, offset->next());
  compare(*offset);
}

void LogChecker::on_read(Expected& expected, Ordinal offset, std::string_view bytes) {
  const std::optional<LogRecord> record = LogRecord::parse(bytes);
  if (!record) return world_.violation(fmt::format("the record at offset {} is damaged", offset));
  const auto [producer, number] = *record;
  if (records_.try_emplace(offset, *record).first->second != *record)
    return world_.violation(fmt::format("offset {} has had two different records", offset));
  std::uint64_t& next = expected.try_emplace(producer, number).first->second;
  if (offsets_.try_emplace(*record, offset).first->second != offset || number < next)
    return world_.violation(
        fmt::format("record {} of producer {} is stored twice", number, producer));
  if (number > next)
    return world_.violation(
        fmt::format("record {} of producer {} is stored although record {} is missing", number,
                    producer, next));
  ++next;
  known_end_ = std::max(known_end_, offset.next());
  compare(offset);
}

void LogChecker::compare(Ordinal offset) {
  const auto confirm = confirms_.find(offset);
  const auto record = records_.find(offset);
  if (confirm == confirms_.end() || record == records_.end()) return;
  const auto& [first, end] = confirm->second;
  if (record->second < first || record->second >= LogRecord{first.producer, end})
    world_.violation(fmt::format("offset {} was confirmed for another batch", offset));
  if (record->second != first) ++world_.tally["batch began with duplicates"];
}

void LogChecker::on_read_all(const Expected& expected) {
  for (const auto& [producer, end] : confirmed_)
    if (const auto read = expected.find(producer);
        read == expected.end() || read->second < end || !offsets_.contains({producer, 0}))
      world_.violation(fmt::format("confirmed records of producer {} are lost", producer));
}

std::uint64_t LogChecker::confirmed_records(std::uint64_t producer) const {
  const auto found = confirmed_.find(producer);
  return found == confirmed_.end() ? 0 : found->second;
}

}  // namespace warren::simulation
