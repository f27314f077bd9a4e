#include "broker/migration/streams/tracking.h"

namespace warren::migration {

namespace {

// RabbitMQ may write an empty map as an array.
NamedNumbers named_numbers_of(const json::value& object) {
  NamedNumbers numbers;
  if (!object.is_object()) return numbers;
  for (const auto& field : object.get_object()) {
    const std::string name(field.key());
    if (const auto number = count_at(object, name)) numbers[name] = *number;
  }
  return numbers;
}

// RabbitMQ gives each AMQP channel a publisher that is named after its process, as in <0.803.0>_x.
bool is_internal_writer(std::string_view name) {
  const std::size_t end = name.find_first_not_of("0123456789.", 1);
  return name.starts_with(migration_name) ||
         (name.starts_with('<') && end != name.npos && name.substr(end).starts_with(">_"));
}

}  // namespace

Outcome<Tracking> read_tracking(const Api& api, const Queue& stream) {
  const Outcome<json::value> body =
      api.get(fmt::format("stream/{}/{}/tracking", escaped(stream.vhost), escaped(stream.name)));
  if (!body) return std::unexpected(body.error());
  if (member(*body, "offsets").is_null() || member(*body, "writers").is_null())
    return fault("{} lists neither stored offsets nor publishers", api.name);
  Tracking tracking{named_numbers_of(member(*body, "offsets")),
                    named_numbers_of(member(*body, "writers"))};
  std::erase_if(tracking.writers, [](const auto& one) { return is_internal_writer(one.first); });
  return tracking;
}

Outcome<NamedNumbers> read_consumer_tags(const Api& warren, const Queue& stream) {
  const Outcome<json::value> rows =
      warren.get(fmt::format("queues/{}/{}/offsets", escaped(stream.vhost), escaped(stream.name)));
  if (!rows) return std::unexpected(rows.error());
  NamedNumbers tags;
  for (const json::value& row : items_of(*rows))
    if (member(row, "stored").is_null())
      tags[text_at(row, "consumer")] = count_at(row, "offset").value_or(0);
  return tags;
}

OffsetPlan::OffsetPlan(const NamedNumbers& source, std::uint64_t to_next,
                       const CopiedOffsets& copied, const Translate& translate)
    : copied_(copied) {
  for (const auto& [name, offset] : source) {
    const auto next = offset > UINT64_MAX - to_next ? std::nullopt : translate(offset + to_next);
    if (!next || *next < to_next) {
      untranslated_.push_back(name);
      continue;
    }
    // A resumed run has a thinned map, which can translate the same offset to a lower one.
    const auto known = copied.find(name);
    if (known == copied.end() || known->second.source != offset ||
        known->second.destination < *next - to_next)
      changed_[name] = {offset, *next - to_next};
  }
}

OffsetPlan::Decision OffsetPlan::decide(const NamedNumbers& destination, bool replaces_all) const {
  Decision decision;
  for (const auto& [name, offset] : changed_) {
    const auto there = destination.find(name);
    const auto known = copied_.find(name);
    if (there != destination.end() && there->second == offset.destination) continue;
    if (there == destination.end() || replaces_all ||
        (known != copied_.end() && there->second == known->second.destination))
      decision.writes[name] = offset.destination;
    else if (known == copied_.end())
      decision.conflicts.push_back(name);
  }
  return decision;
}

}  // namespace warren::migration
