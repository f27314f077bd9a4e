#include "broker/protocols/http/balance/queue_filter.h"

#include <utility>

#include "broker/json/fields.h"

namespace warren::http {

Result<QueueFilter> QueueFilter::of(const boost::json::object& fields) {
  QueueFilter filter;
  filter.has_pattern_ = fields.contains("vhost_pattern") || fields.contains("queue_pattern");
  if (!filter.has_pattern_) return filter;
  auto vhosts = Pattern::compile(json_util::text_at(fields, "vhost_pattern"));
  auto names = Pattern::compile(json_util::text_at(fields, "queue_pattern"));
  if (!vhosts || !names) return std::unexpected((vhosts ? names : vhosts).error());
  filter.vhosts_ = *std::move(vhosts);
  filter.names_ = *std::move(names);
  return filter;
}

bool QueueFilter::matches(const catalog::QueueInfo& queue) const {
  return vhosts_.found_in(queue.vhost) && names_.found_in(queue.name);
}

std::set<GroupId> QueueFilter::groups(const catalog::Snapshot& catalog) const {
  std::set<GroupId> groups;
  if (!has_pattern_) {
    for (GroupId id(1); catalog.group(id) != nullptr; ++id)
      groups.insert(id);
    return groups;
  }
  catalog.visit_queues([&](const catalog::QueueInfo& queue) {
    if (!is_local(queue.group) && !groups.contains(queue.group) && matches(queue))
      groups.insert(queue.group);
  });
  return groups;
}

}  // namespace warren::http
