#include "broker/shovel/notes.h"

namespace warren::shovel {

Notes::Notes(const Api& api, std::string source, const json::value& definitions)
    : api_(api), source_(fmt::format("{} from {}: ", detour, std::move(source))) {
  for (const json::value& parameter : items_of(member(definitions, "global_parameters")))
    if (const std::string name = text_at(parameter, "name"); name.starts_with(source_))
      values_[name] = member(parameter, "value");
  for (const auto& [name, value] : values_)
    if (member(value, "turned").is_string()) deleted_.insert(text_at(value, "turned"));
  for (const json::value& vhost : items_of(member(definitions, "vhosts")))
    turned_.insert(deleted_.extract(text_at(vhost, "name")));
}

std::string Notes::name_of(const Queue& stream) const {
  return fmt::format("{}{} {}", source_, escaped(stream.vhost), stream.name);
}

Outcome<> Notes::put(const std::string& name, const json::value& value) {
  values_[name] = value;
  return api_.put("global-parameters/" + escaped(name),
                  json::object{{"name", name}, {"value", value}});
}

Outcome<> Notes::set_turned(const std::string& vhost, bool turned) {
  if (is_turned(vhost) == turned) return {};
  const std::string name = source_ + escaped(vhost);
  if (turned) {
    turned_.insert(vhost);
    return put(name, json::object{{"turned", vhost}});
  }
  turned_.erase(vhost);
  return api_.remove("global-parameters/" + escaped(name));
}

Outcome<> Notes::forget_deleted() {
  for (const std::string& vhost : deleted_)
    if (auto gone = api_.remove("global-parameters/" + escaped(source_ + escaped(vhost))); !gone)
      return gone;
  return {};
}

std::optional<Bookmark> Notes::bookmark(const Queue& stream) const {
  const auto found = values_.find(name_of(stream));
  if (found == values_.end()) return std::nullopt;
  const json::value& note = found->second;
  return Bookmark{count_at(note, "next").value_or(0), count_at(note, "sent").value_or(0),
                  count_at(note, "shared").value_or(0), flag_at(note, "new")};
}

Outcome<> Notes::set(const Queue& stream, const Bookmark& mark) {
  return put(
      name_of(stream),
      json::object{
          {"next", mark.next}, {"sent", mark.sent}, {"shared", mark.shared}, {"new", mark.is_new}});
}

}  // namespace warren::shovel
