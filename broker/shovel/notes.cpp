#include "broker/shovel/notes.h"

namespace warren::shovel {

Notes::Notes(const Api& api, std::string source, const json::value& definitions)
    : api_(api), source_(fmt::format("{} from {}", detour, std::move(source))) {
  for (const json::value& parameter : items_of(member(definitions, "global_parameters")))
    if (const std::string name = text_at(parameter, "name"); name.starts_with(source_))
      values_[name] = member(parameter, "value");
}

std::string Notes::name_of(const Queue& stream) const {
  return fmt::format("{}: {} {}", source_, escaped(stream.vhost), stream.name);
}

Outcome<> Notes::put(const std::string& name, const json::value& value) {
  values_[name] = value;
  return api_.put("global-parameters/" + escaped(name),
                  json::object{{"name", name}, {"value", value}});
}

Outcome<> Notes::set_turned(bool turned) {
  if (turned) return put(source_, json::object{{"turned", true}});
  values_.erase(source_);
  return api_.remove("global-parameters/" + escaped(source_));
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
