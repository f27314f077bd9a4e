#include "broker/jobs/slot_table.h"

#include <algorithm>
#include <boost/json/serialize.hpp>
#include <utility>

#include "broker/json/fields.h"
#include "broker/routing/stable_hash.h"

namespace warren::jobs {

std::size_t slot_of(std::string_view key) {
  return routing::stable_hash(key) % slot_count;
}

SlotTable SlotTable::read(std::string_view text) {
  const boost::json::value given = json_util::parsed(text);
  SlotTable table{.revision = json_util::count_at(given, "revision").value_or(0)};
  for (const boost::json::value& item : json_util::items_at(given, "members")) {
    Member member{
        {json_util::text_at(item, "node"), json_util::count_at(item, "incarnation").value_or(0)},
        json_util::count_at(item, "lease").value_or(0)};
    for (const boost::json::value& number : json_util::items_at(item, "slots"))
      if (const auto slot = static_cast<std::size_t>(json_util::integer_of(number));
          slot < slot_count)
        member.slots.set(slot);
    table.members.push_back(std::move(member));
  }
  return table;
}

std::string SlotTable::text() const {
  boost::json::array items;
  for (const Member& one : members) {
    boost::json::array slots;
    for (std::size_t slot = 0; slot < slot_count; ++slot)
      if (one.slots[slot]) slots.emplace_back(slot);
    items.push_back(boost::json::object{{"node", one.owner.node},
                                        {"incarnation", one.owner.incarnation},
                                        {"lease", one.lease},
                                        {"slots", std::move(slots)}});
  }
  return boost::json::serialize(
      boost::json::object{{"revision", revision}, {"members", std::move(items)}});
}

const SlotTable::Member* SlotTable::member(const Owner& owner) const {
  const auto found = std::ranges::find(members, owner, &Member::owner);
  return found != members.end() ? &*found : nullptr;
}

const SlotTable::Member* SlotTable::holder_of(std::size_t slot) const {
  const auto found =
      std::ranges::find_if(members, [slot](const Member& one) { return one.slots[slot]; });
  return found != members.end() ? &*found : nullptr;
}

}  // namespace warren::jobs
