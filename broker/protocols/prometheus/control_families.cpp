// The metrics of paused queues and of storage limits. Only queues and vhosts that have a pause or a
// limit get a series of their own, in every view but the detailed one.
#include <algorithm>
#include <vector>

#include "broker/protocols/prometheus/families.h"

namespace warren::prometheus {

namespace {

using metrics::VhostStorage;

void add_pauses(Page& page, const Readings& readings) {
  std::vector<const catalog::QueueInfo*> paused;
  if (!readings.catalog->pauses().empty())
    for (const QueueReading& queue : readings.queues)
      if (queue.info->pause) paused.push_back(queue.info);
  page.add({"warren_queues_paused", Type::gauge, "Paused queues that this node leads"},
           static_cast<double>(paused.size()));
  page.add_rows({"warren_queue_paused_timestamp_seconds", Type::gauge,
                 "When a paused queue was paused, and by which user"},
                paused.size(), [paused](Text& text, std::size_t row) {
                  const catalog::QueueInfo& queue = *paused[row];
                  text.label("vhost", queue.vhost)
                      .label("queue", queue.name)
                      .label("user", queue.pause->user)
                      .sample(static_cast<double>(queue.pause->wall_ms) / 1000);
                });
}

double used_ratio(const VhostStorage& storage) {
  if (storage.limit_bytes == 0) return 1;
  return static_cast<double>(storage.stored_bytes) / static_cast<double>(storage.limit_bytes);
}

void add_storage_limits(Page& page, const std::vector<VhostStorage>& vhosts) {
  double highest_ratio = 0;
  for (const VhostStorage& storage : vhosts)
    highest_ratio = std::max(highest_ratio, used_ratio(storage));
  page.add({"warren_vhosts_storage_full", Type::gauge,
            "Vhosts whose publishes are refused because of max-stored-bytes"},
           static_cast<double>(std::ranges::count_if(vhosts, &VhostStorage::is_full)));
  page.add({"warren_vhosts_storage_highest_ratio", Type::gauge,
            "The highest ratio of any vhost's stored bytes to its max-stored-bytes"},
           highest_ratio);
  page.add_each(
      vhosts, [](Text& text, const VhostStorage& storage) { text.label("vhost", storage.vhost); },
      {{{"warren_vhost_stored_bytes", Type::gauge,
         "Bytes that a vhost with max-stored-bytes stores in the whole cluster"},
        number<&VhostStorage::stored_bytes>},
       {{"warren_vhost_storage_limit_bytes", Type::gauge, "The vhost's limit max-stored-bytes"},
        number<&VhostStorage::limit_bytes>},
       {{"warren_vhost_storage_refused_total", Type::counter,
         "Publishes that this node has refused because of max-stored-bytes"},
        number<&VhostStorage::refused>}});
}

}  // namespace

void add_control_families(Page& page, const Readings& readings) {
  if (!page.begin_totals()) return;
  add_pauses(page, readings);
  add_storage_limits(page, readings.storage);
}

}  // namespace warren::prometheus
