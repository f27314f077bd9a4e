#include "broker/migration/checkpoint.h"

#include <ctime>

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
  for (const std::string& vhost : cut_over_)
    if (const json::value run = get(source_ + escaped(vhost)); count_at(run, "forwarded_at"))
      earlier_runs_[vhost] = run;
}

std::string Checkpoint::name_of(const Queue& stream) const {
  return fmt::format("{}{} {}", source_, escaped(stream.vhost), stream.name);
}

json::value Checkpoint::get(const std::string& name) const {
  const auto found = values_.find(name);
  return found == values_.end() ? nullptr : found->second;
}

Outcome<> Checkpoint::put(const std::string& name, const json::value& value) {
  const std::string path = "global-parameters/" + escaped(name);
  const Outcome<> stored = value.is_null()
                               ? api_.remove(path)
                               : api_.put(path, json::object{{"name", name}, {"value", value}});
  if (stored) values_[name] = value;
  return stored;
}

Outcome<> Checkpoint::set_cut_over(const std::string& vhost, bool cut_over) {
  if (is_cut_over(vhost) == cut_over) return {};
  cut_over ? void(cut_over_.insert(vhost)) : void(cut_over_.erase(vhost));
  return put(source_ + escaped(vhost),
             cut_over ? json::value(json::object{{"turned", vhost}}) : nullptr);
}

Outcome<> Checkpoint::forget_deleted() {
  for (const std::string& vhost : deleted_)
    if (auto gone = put(source_ + escaped(vhost), nullptr); !gone) return gone;
  return {};
}

Outcome<> Checkpoint::set_forwarding(const std::string& vhost, bool is_forwarding) {
  constexpr std::uint64_t interval_s = 5;
  const std::string name = source_ + escaped(vhost);
  const std::optional<std::uint64_t> last_s = count_at(get(name), "forwarded_at");
  const auto now_s = static_cast<std::uint64_t>(std::time(nullptr));
  const bool is_current = is_forwarding ? now_s - last_s.value_or(0) < interval_s : !last_s;
  if (is_current || !is_cut_over(vhost)) return {};
  json::object value{{"turned", vhost}};
  if (is_forwarding) value["forwarded_at"] = now_s;
  return put(name, value);
}

Outcome<> Checkpoint::set_left_early(const std::string& vhost, const Ledger& ledger) {
  if (!is_cut_over(vhost)) return {};
  json::object drops;
  for (auto at = ledger.lower_bound({vhost, ""}); at != ledger.end() && at->first.first == vhost;
       ++at)
    if (const Drops& one = at->second.drops;
        (one.is_possible || one.has_dead_letter_route) && one.latest != DropBaseline())
      drops[at->first.second] = json::object{{"unexplained", one.latest.unexplained},
                                             {"taken", one.latest.taken},
                                             {"uncounted", one.latest.may_get_uncounted}};
  const auto now_s = static_cast<std::uint64_t>(std::time(nullptr));
  return put(source_ + escaped(vhost),
             json::object{{"turned", vhost}, {"forwarded_at", now_s}, {"drops", drops}});
}

std::optional<std::chrono::seconds> Checkpoint::time_since_interruption(
    const std::string& vhost) const {
  const auto found = earlier_runs_.find(vhost);
  if (found == earlier_runs_.end()) return std::nullopt;
  const auto at_s = static_cast<std::int64_t>(count_at(found->second, "forwarded_at").value_or(0));
  return std::chrono::seconds(std::time(nullptr) - at_s);
}

DropBaseline Checkpoint::earlier_drops(const Queue& queue) const {
  const auto found = earlier_runs_.find(queue.vhost);
  if (found == earlier_runs_.end()) return {};
  const json::value& one = member(member(found->second, "drops"), queue.name);
  return {count_at(one, "unexplained").value_or(0), count_at(one, "taken").value_or(0),
          flag_at(one, "uncounted")};
}

std::optional<StreamPosition> Checkpoint::stream_position(const Queue& stream) const {
  const json::value saved = get(name_of(stream));
  if (saved.is_null()) return std::nullopt;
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
  return get(name_of(stream)) == saved ? Outcome<>() : put(name_of(stream), saved);
}

std::string Checkpoint::handover_name(const std::string& vhost) const {
  return fmt::format("{}federation/{}", source_, escaped(vhost));
}

json::value Checkpoint::handover(const std::string& vhost) const {
  return get(handover_name(vhost));
}

Outcome<> Checkpoint::set_handover(const std::string& vhost, const json::value& handover) {
  return put(handover_name(vhost), handover);
}

std::string Checkpoint::kept_queues_name(const std::string& vhost) const {
  return fmt::format("{}queues/{}", source_, escaped(vhost));
}

json::array Checkpoint::kept_queues(const std::string& vhost) const {
  const json::value saved = get(kept_queues_name(vhost));
  return items_of(member(saved, "queues"));
}

Outcome<> Checkpoint::set_kept_queues(const std::string& vhost, const json::array& queues) {
  if (queues == kept_queues(vhost)) return {};
  return put(kept_queues_name(vhost),
             queues.empty() ? nullptr : json::value(json::object{{"queues", queues}}));
}

}  // namespace warren::migration
