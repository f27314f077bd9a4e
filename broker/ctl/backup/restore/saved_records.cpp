#include "broker/ctl/backup/restore/saved_records.h"

#include <cstdint>
#include <map>
#include <set>
#include <utility>

namespace warren::ctl::backup {

SavedRecords::SavedRecords(const Folder& folder, std::string name,
                           const boost::json::array& indexes, const RestorePlan& plan)
    : folder_(folder), name_(std::move(name)), plan_(plan) {
  std::map<std::int64_t, boost::json::array> by_group;
  for (const boost::json::value& index : indexes)
    if (const std::int64_t group = integer_at(index, "group"); plan.groups.contains(group))
      by_group[group].push_back(index);
  for (auto& [group, of_group] : by_group)
    groups_.push_back(std::move(of_group));
}

Checked<> SavedRecords::verify() const {
  std::set<std::string> checked;
  for (const boost::json::array& group : groups_)
    for (const boost::json::value& index : group)
      if (const auto problems = folder_.verify(name_, index, checked); !problems.empty())
        return failure(problems.front());
  return {};
}

Checked<> SavedRecords::read(const boost::json::value& index, const Visit& visit) const {
  auto records = folder_.records<queue::IndexRecord>(name_, index);
  if (!records) return std::unexpected(records.error());
  while (auto record = records->next()) {
    const auto to = plan_.destinations.find(record->queue.value);
    if (to == plan_.destinations.end()) continue;
    if (auto done = visit(to->second, *record); !done) return done;
  }
  return records->status();
}

Checked<std::unique_ptr<ContentStore>> SavedRecords::contents_of(
    const boost::json::value& index) const {
  auto store = std::make_unique<ContentStore>(folder_.data(), "");
  for (const boost::json::value& file : items_at(index, "data"))
    if (auto done = store->load(display_text(file)); !done) return std::unexpected(done.error());
  return store;
}

}  // namespace warren::ctl::backup
