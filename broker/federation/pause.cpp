#include "broker/federation/pause.h"

#include <algorithm>
#include <utility>

#include "broker/federation/upstream.h"
#include "broker/json/fields.h"

namespace warren::federation {

Pause::Pause(const boost::json::value& upstream) {
  const boost::json::value& paused = json_util::member(upstream, paused_key);
  imports_ = json_util::count_at(paused, "imports").value_or(0);
  is_inverted_ = imports_ > 0 || paused == true;
  for (const auto& id :
       json_util::items_of(imports_ > 0 ? json_util::member(paused, "except") : paused))
    if (id.is_string()) ids_.emplace(id.get_string().subview());
}

bool Pause::is_valid(const boost::json::value& paused) {
  if (paused.is_null() || paused.is_bool()) return true;
  const bool is_importing = json_util::count_at(paused, "imports").value_or(0) > 0;
  const boost::json::value& ids = is_importing ? json_util::member(paused, "except") : paused;
  return ids.is_array() &&
         std::ranges::all_of(ids.get_array(), [](const auto& id) { return id.is_string(); });
}

void Pause::begin_import(const Ids& links) {
  if (covers_all() || imports_++ > 0) return;
  Ids running = links;
  std::erase_if(running, [this](const std::string& id) { return covers(id); });
  ids_ = std::move(running);
  is_inverted_ = true;
}

void Pause::end_import(const Ids& links) {
  if (imports_ == 0 || --imports_ > 0) return;
  Ids paused = links;
  std::erase_if(paused, [this](const std::string& id) { return !covers(id); });
  is_inverted_ = !links.empty() && paused.size() == links.size();
  ids_ = is_inverted_ ? Ids() : std::move(paused);
}

boost::json::value Pause::applied_to(boost::json::value upstream) const {
  boost::json::object* keys = upstream.if_object();
  if (keys == nullptr) return upstream;
  boost::json::array ids(ids_.begin(), ids_.end());
  if (!is_set())
    keys->erase(paused_key);
  else if (covers_all())
    (*keys)[paused_key] = true;
  else if (imports_ > 0)
    (*keys)[paused_key] = boost::json::object{{"except", std::move(ids)}, {"imports", imports_}};
  else
    (*keys)[paused_key] = std::move(ids);
  return upstream;
}

}  // namespace warren::federation
