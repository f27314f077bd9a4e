#include "broker/migration/checkpoint.h"

namespace warren::migration {

Checkpoint::Checkpoint(const Api& api, std::string source, const json::value& definitions)
    : api_(api), source_(fmt::format("{} from {}: ", migration_name, std::move(source))) {
  for (const json::value& parameter : items_of(member(definitions, "global_parameters")))
    if (const std::string name = text_at(parameter, "name"); name.starts_with(source_))
      values_[name] = member(parameter, "value");
  for (const auto& [name, value] : values_)
    if (member(value, "turned").is_string()) deleted_.insert(text_at(value, "turned"));
  for (const json::value& vhost : items_of(member(definitions, "vhosts")))
    cut_over_.insert(deleted_.extract(text_at(vhost, "name")));
}

std::string Checkpoint::name_of(const Queue& stream) const {
  return fmt::format("{}{} {}", source_, escaped(stream.vhost), stream.name);
}

Outcome<> Checkpoint::put(const std::string& name, const json::value& value) {
  const Outcome<> stored = api_.put("global-parameters/" + escaped(name),
                                    json::object{{"name", name}, {"value", value}});
  if (stored) values_[name] = value;
  return stored;
}

Outcome<> Checkpoint::set_cut_over(const std::string& vhost, bool cut_over) {
  if (is_cut_over(vhost) == cut_over) return {};
  const std::string name = source_ + escaped(vhost);
  if (cut_over) {
    cut_over_.insert(vhost);
    return put(name, json::object{{"turned", vhost}});
  }
  cut_over_.erase(vhost);
  return api_.remove("global-parameters/" + escaped(name));
}

Outcome<> Checkpoint::forget_deleted() {
  for (const std::string& vhost : deleted_)
    if (auto gone = api_.remove("global-parameters/" + escaped(source_ + escaped(vhost))); !gone)
      return gone;
  return {};
}

std::optional<StreamPosition> Checkpoint::stream_position(const Queue& stream) const {
  const auto found = values_.find(name_of(stream));
  if (found == values_.end()) return std::nullopt;
  const json::value& saved = found->second;
  return StreamPosition{
      count_at(saved, "next").value_or(0),    count_at(saved, "sent").value_or(0),
      count_at(saved, "shared").value_or(0),  flag_at(saved, "new"),
      count_at(saved, "gap_end").value_or(0), count_at(saved, "gap_size").value_or(0),
      CopyState::of(member(saved, "copy"))};
}

Outcome<> Checkpoint::set(const Queue& stream, const StreamPosition& position) {
  const json::value saved =
      json::object{{"next", position.next},          {"sent", position.sent},
                   {"shared", position.shared},      {"new", position.is_new},
                   {"gap_end", position.gap_end},    {"gap_size", position.gap_size},
                   {"copy", position.copy.to_json()}};
  const auto known = values_.find(name_of(stream));
  return known != values_.end() && known->second == saved ? Outcome<>()
                                                          : put(name_of(stream), saved);
}

std::string Checkpoint::handover_name(const std::string& vhost) const {
  return fmt::format("{}federation/{}", source_, escaped(vhost));
}

json::value Checkpoint::handover(const std::string& vhost) const {
  const auto found = values_.find(handover_name(vhost));
  return found == values_.end() ? nullptr : found->second;
}

Outcome<> Checkpoint::set_handover(const std::string& vhost, const json::value& handover) {
  if (!handover.is_null()) return put(handover_name(vhost), handover);
  values_.erase(handover_name(vhost));
  return api_.remove("global-parameters/" + escaped(handover_name(vhost)));
}

}  // namespace warren::migration
