#include "broker/node/alarms/watermark_watch.h"

#include <algorithm>

#include "broker/node/alarms/node_notices.h"
#include "broker/runtime/resources.h"
#include "storage/store_memory.h"

namespace warren {

WatermarkWatch::WatermarkWatch(const Parts& parts, const config::Settings& settings)
    : with_(parts),
      node_(settings.node_name),
      survey_(std::make_shared<Survey>(parts.health.index_memory(), settings.total_memory)),
      watermark_(settings.memory_limit, !settings.entry_cache_given) {
  if (settings.memory_limit_given || settings.memory_share > 0)
    watermark_.fix(settings.memory_limit);
  survey_->run(parts.database);
  announce();
}

// The limit of a running container can be changed.
void WatermarkWatch::Survey::run(const storage::Database& database) {
  index->of_files = storage::file_memory_bytes(database);
  cap =
      runtime::watermark_cap(configured_memory != 0 ? configured_memory : runtime::memory_octets());
  is_running = false;
}

void WatermarkWatch::fix(std::uint64_t bytes) {
  watermark_.fix(bytes);
  with_.backend.grow_caches(0);
  announce();
}

void WatermarkWatch::follow(std::uint64_t resident_bytes) {
  const runtime::GrowingWatermark before = watermark_;
  watermark_.update({survey_->index->bytes(), resident_bytes, survey_->cap});
  if (watermark_.cache_bytes() != before.cache_bytes())
    with_.backend.grow_caches(watermark_.cache_bytes());
  if (watermark_.bytes() != before.bytes()) announce();
}

void WatermarkWatch::tick(std::uint64_t resident_bytes) {
  constexpr std::uint64_t ticks_per_survey = 10;
  with_.health.set_index_notices(index_notices(node_, watermark_, survey_->index->bytes()));
  // A node that is far below its watermark does not wake another thread.
  if (++ticks_ % ticks_per_survey != 0 || resident_bytes < watermark_.base() / 3) return;
  if (survey_->is_running.exchange(true)) return;
  with_.read_pool.submit(
      [survey = survey_](storage::Database& database) { survey->run(database); });
}

void WatermarkWatch::announce() {
  with_.budget.set_watermark(std::max(watermark_.base(), smallest_budget));
  with_.budget.set_index_room(watermark_.room());
  with_.health.set_memory_limit(watermark_.bytes());
}

}  // namespace warren
