#include "broker/amqp_codec/federation_hops.h"

#include <optional>

#include "broker/amqp_codec/table.h"

namespace warren::amqp {

namespace {

// Reads the value after its type letter. Of a value with a length, it returns the content.
std::string_view take_item(WireReader& items, char type) {
  const auto is_in = [type](std::string_view types) { return types.contains(type); };
  if (is_in("FSAx")) return items.long_string();
  if (is_in("lLdT")) return items.raw(8);
  if (is_in("Iif")) return items.raw(4);
  if (is_in("su")) return items.raw(2);
  if (is_in("tbB")) return items.raw(1);
  return items.raw(type == 'D' ? 5 : 0);
}

bool is_hop_from(std::string_view fields, const Site& site) {
  bool has_cluster = false, has_vhost = false;
  std::optional<bool> has_id;
  TableWalk walk(fields);
  for (TableWalk::RawField field; walk.next(field);) {
    if (field.type != 'S') continue;
    has_cluster |= field.name == "cluster-name" && field.value.substr(4) == site.cluster;
    has_vhost |= field.name == "vhost" && field.value.substr(4) == site.vhost;
    if (field.name == hop_id_field) has_id = field.value.substr(4) == site.id;
  }
  return has_id.value_or(has_cluster) && has_vhost;
}

}  // namespace

bool may_forward(std::string_view headers, std::int64_t max_hops, const Site& site) {
  TableWalk walk(headers);
  for (TableWalk::RawField field; walk.next(field);) {
    if (field.name != received_from_header) continue;
    if (field.type != 'A') return true;
    std::int64_t hops = 0;
    for (WireReader items(field.value.substr(4)); !items.at_end(); ++hops) {
      const auto type = static_cast<char>(items.u8());
      const std::string_view item = take_item(items, type);
      if (type == 'F' && is_hop_from(item, site)) return false;
    }
    return hops < max_hops;
  }
  return true;
}

}  // namespace warren::amqp
