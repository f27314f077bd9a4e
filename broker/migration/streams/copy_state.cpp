#include "broker/migration/streams/copy_state.h"

#include <cstdlib>

namespace warren::migration {

namespace {

// A compacted stream can have a run for each record, which is too much for a parameter.
constexpr std::size_t max_saved_runs = 256;

json::array copied_offsets_json(const CopiedOffsets& offsets) {
  json::array rows;
  for (const auto& [name, offset] : offsets)
    rows.push_back(
        json::object{{"name", name}, {"from", offset.source}, {"to", offset.destination}});
  return rows;
}

CopiedOffsets copied_offsets_of(const json::value& rows) {
  CopiedOffsets offsets;
  for (const json::value& row : items_of(rows))
    offsets[text_at(row, "name")] = {count_at(row, "from").value_or(0),
                                     count_at(row, "to").value_or(0)};
  return offsets;
}

}  // namespace

json::object CopyState::to_json() const {
  json::array runs;
  const OffsetMap saved_map = map.thinned(max_saved_runs);
  for (const OffsetMap::Run& run : saved_map.runs())
    runs.push_back(
        json::object{{"from", run.source}, {"to", run.destination}, {"count", run.count}});
  // The id is text, because a tool that handles definitions may round a large number.
  json::object saved{{"id", std::to_string(id)},
                     {"start", start},
                     {"runs", std::move(runs)},
                     {"mixed", is_mixed},
                     {"offsets", copied_offsets_json(offsets)},
                     {"tags", copied_offsets_json(tags)},
                     {"shift", shift},
                     {"has_rows", has_rows},
                     {"has_others", has_others},
                     {"read_back", read_back}};
  if (!groups.empty()) saved["groups"] = copied_offsets_json(groups);
  if (displaced_from) saved["displaced_from"] = *displaced_from;
  return saved;
}

CopyState CopyState::of(const json::value& saved) {
  CopyState state{.id = std::strtoull(text_at(saved, "id").c_str(), nullptr, 10),
                  .start = count_at(saved, "start").value_or(0),
                  .is_mixed = flag_at(saved, "mixed"),
                  .offsets = copied_offsets_of(member(saved, "offsets")),
                  .tags = copied_offsets_of(member(saved, "tags")),
                  .shift = count_at(saved, "shift").value_or(0),
                  .groups = copied_offsets_of(member(saved, "groups")),
                  .has_rows = flag_at(saved, "has_rows"),
                  .has_others = flag_at(saved, "has_others"),
                  .displaced_from = count_at(saved, "displaced_from"),
                  .read_back = count_at(saved, "read_back").value_or(0)};
  for (const json::value& run : items_of(member(saved, "runs")))
    state.map.add({count_at(run, "from").value_or(0), count_at(run, "to").value_or(0),
                   count_at(run, "count").value_or(0)});
  return state;
}

}  // namespace warren::migration
