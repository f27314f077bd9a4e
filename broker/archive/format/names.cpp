#include "broker/archive/format/names.h"

#include <fmt/format.h>

#include <array>
#include <charconv>

namespace warren::archive {

namespace {

// The slash keeps the directories of a folder small.
std::string number_path(Number number) {
  return fmt::format("{:013x}/{:03x}", number >> 12, number & 0xfff);
}

// The hexadecimal fields between slashes and hyphens. The caller checks the whole name by writing
// it again, so malformed fields may have any value.
using NameFields = std::array<std::uint64_t, 5>;
NameFields fields_of_name(std::string_view text) {
  NameFields fields{};
  const char* next = text.data();
  const char* const end = next + text.size();
  for (std::uint64_t& field : fields) {
    next = std::from_chars(next, end, field, 16).ptr;
    if (next != end) ++next;
  }
  return fields;
}

template <typename Name>
std::optional<Name> if_named(const Name& parsed, std::string_view timeline, std::string_view name) {
  return parsed.in(timeline) == name ? std::optional(parsed) : std::nullopt;
}

std::string kind_prefix(std::string_view timeline, DataName::Kind kind) {
  constexpr std::array<std::string_view, 3> folders{"log", "bases", "states"};
  return fmt::format("{}/{}/", timeline, folders.at(static_cast<std::size_t>(kind)));
}

}  // namespace

std::string Timeline::name() const {
  return fmt::format("{:012x}-{:04x}-{:016x}", started_ms, recoveries, cluster_id);
}

std::optional<Timeline> Timeline::parse(std::string_view name) {
  const NameFields fields = fields_of_name(name);
  const Timeline parsed{fields[0], fields[1], fields[2]};
  return parsed.name() == name ? std::optional(parsed) : std::nullopt;
}

std::string records_prefix(std::string_view timeline) {
  return fmt::format("{}/records/", timeline);
}

std::string RecordName::in(std::string_view timeline) const {
  return fmt::format("{}{}-{:x}-{:x}", records_prefix(timeline), number_path(~number), first_ms,
                     stamp);
}

std::optional<RecordName> RecordName::parse(std::string_view timeline, std::string_view name) {
  const std::string prefix = records_prefix(timeline);
  if (!name.starts_with(prefix)) return std::nullopt;
  const NameFields fields = fields_of_name(name.substr(prefix.size()));
  return if_named(RecordName{~(fields[0] << 12 | fields[1]), fields[2], fields[3]}, timeline, name);
}

std::string DataName::prefix_in(std::string_view timeline) const {
  if (kind == Kind::log) return kind_prefix(timeline, kind);
  return fmt::format("{}{:x}/{:016x}/", kind_prefix(timeline, kind), group.value, number);
}

std::string DataName::in(std::string_view timeline) const {
  const std::string prefix = prefix_in(timeline);
  if (kind == Kind::state) return fmt::format("{}{:08x}", prefix, ordinal);
  if (kind == Kind::base) return fmt::format("{}{}-{:08x}", prefix, number_path(job), ordinal);
  return fmt::format("{}{}-{:08x}-{:x}", prefix, number_path(number), ordinal, group.value);
}

std::optional<DataName> DataName::parse(std::string_view timeline, std::string_view name) {
  for (const Kind kind : {Kind::log, Kind::base, Kind::state}) {
    const std::string prefix = kind_prefix(timeline, kind);
    if (!name.starts_with(prefix)) continue;
    const NameFields fields = fields_of_name(name.substr(prefix.size()));
    const auto narrow = [&](std::size_t at) { return static_cast<std::uint32_t>(fields.at(at)); };
    DataName parsed{kind, raft::GroupId(narrow(0)), fields[1], 0, narrow(2)};
    if (kind == Kind::base) {
      parsed.job = fields[2] << 12 | fields[3];
      parsed.ordinal = narrow(4);
    } else if (kind == Kind::log) {
      parsed.number = fields[0] << 12 | fields[1];
      parsed.group = raft::GroupId(narrow(3));
    }
    return if_named(parsed, timeline, name);
  }
  return std::nullopt;
}

}  // namespace warren::archive
