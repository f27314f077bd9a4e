#include "broker/shovel/stream_position.h"

#include <boost/json/object.hpp>
#include <boost/json/serialize.hpp>

#include "broker/json/fields.h"

namespace warren::shovel {

StreamPosition StreamPosition::read(std::string_view text) {
  const boost::json::value given = json_util::parsed(text);
  StreamPosition position{.source = json_util::text_at(given, "source"),
                          .is_confirmed = json_util::flag_at(given, "confirmed"),
                          .since_s = json_util::count_at(given, "since").value_or(0),
                          .remaining = json_util::count_at(given, "remaining"),
                          .limit = json_util::text_at(given, "limit")};
  if (const auto offset = json_util::count_at(given, "offset"))
    position.record =
        Record{*offset, static_cast<std::uint32_t>(json_util::integer_at(given, "checksum"))};
  return position;
}

std::string StreamPosition::text() const {
  if (source.empty()) return {};
  boost::json::object out{{"source", source}, {"since", since_s}};
  if (record) {
    out["offset"] = record->offset;
    out["checksum"] = record->checksum;
    out["confirmed"] = is_confirmed;
  }
  if (remaining) {
    out["remaining"] = *remaining;
    out["limit"] = limit;
  }
  return boost::json::serialize(out);
}

}  // namespace warren::shovel
