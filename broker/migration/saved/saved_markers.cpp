#include "broker/migration/saved/saved_markers.h"

#include <random>
#include <utility>

namespace warren::migration {

namespace {

constexpr std::string_view marker_prefix = "warren-move saved ";

}  // namespace

// The operator may have copied the folder from another machine. So a folder with messages of the
// vhost takes over one marker, preferably the one that names it.
SavedMarkers::SavedMarkers(const Plan& plan, const BrokerInventory& source,
                           const BrokerInventory& destination, const SavedMessages& saved)
    : plan_(plan), saved_(saved) {
  for (const auto& [api, broker] :
       {std::pair(&plan.source, &source), std::pair(&plan.destination, &destination)})
    for (const json::value& parameter :
         items_of(member(broker->definitions, "global_parameters"))) {
      Marker marker{api, text_at(parameter, "name"), member(parameter, "value")};
      if (!marker.name.starts_with(marker_prefix)) continue;
      const std::string vhost = text_at(marker.value, "vhost");
      const bool names_this_folder = text_at(marker.value, "host") == plan.save_to.host &&
                                     text_at(marker.value, "directory") == saved.path_of(vhost);
      if ((names_this_folder && saved.has_sent_all(vhost)) || !saved.queues_in(vhost).empty()) {
        if (own_.try_emplace(vhost, marker).second) continue;
        if (names_this_folder) std::swap(own_[vhost], marker);
      }
      others_.emplace(vhost, std::move(marker));
    }
}

void SavedMarkers::update(const std::string& vhost) {
  const bool has_messages = !saved_.queues_in(vhost).empty();
  const auto own = own_.find(vhost);
  if (has_messages == (own != own_.end())) return;
  if (!has_messages) {
    if (own->second.api->remove("global-parameters/" + escaped(own->second.name))) own_.erase(own);
    return;
  }
  const std::string name = fmt::format("{}{:08x}", marker_prefix, std::random_device()());
  const json::object value{
      {"vhost", vhost}, {"host", plan_.save_to.host}, {"directory", saved_.path_of(vhost)}};
  for (const Api* api : {&plan_.destination, &plan_.source})
    if (api->put("global-parameters/" + escaped(name),
                 json::object{{"name", name}, {"value", value}})) {
      own_[vhost] = {api, name, value};
      return;
    }
}

std::vector<std::string> SavedMarkers::missing(const std::string& vhost) const {
  std::vector<std::string> texts;
  for (const auto& [its_vhost, marker] : others_)
    if (its_vhost == vhost)
      texts.push_back(fmt::format(
          "an earlier run has saved messages of vhost '{}' in {} on {}: repeat its command there. "
          "To give them up, clear the global parameter '{}' at the {}",
          vhost, text_at(marker.value, "directory"), text_at(marker.value, "host"), marker.name,
          marker.api == &plan_.source ? "source" : "destination"));
  return texts;
}

}  // namespace warren::migration
