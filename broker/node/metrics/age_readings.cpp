#include "broker/node/metrics/age_readings.h"

#include <algorithm>
#include <cstddef>
#include <tuple>
#include <utility>

#include "broker/inspect/node/ages/age_walk.h"
#include "broker/inspect/node/ages/stuck_consumers.h"

namespace warren {

namespace {

void attach_found_ages(prometheus::Readings& readings, inspect::FoundAges found) {
  std::ranges::sort(found.queues, {}, &inspect::QueueAges::queue);
  for (prometheus::QueueReading& queue : readings.queues) {
    const auto ages =
        std::ranges::lower_bound(found.queues, queue.info->id, {}, &inspect::QueueAges::queue);
    if (ages != found.queues.end() && ages->queue == queue.info->id) queue.ages = *ages;
  }
  std::ranges::sort(found.backlogs, [](const inspect::OldBacklog& a, const inspect::OldBacklog& b) {
    return std::tie(b.waited_ms, a.queue_id) < std::tie(a.waited_ms, b.queue_id);
  });
  for (std::size_t i = 0; i < std::min(found.backlogs.size(), prometheus::max_named_queues); ++i) {
    const catalog::QueueInfo& queue = *readings.catalog->queue(found.backlogs[i].queue_id);
    found.backlogs[i].vhost = queue.vhost;
    found.backlogs[i].queue = queue.name;
  }
  readings.overdue.backlogs = std::move(found.backlogs);
}

class AgeReadings : public std::enable_shared_from_this<AgeReadings> {
 public:
  AgeReadings(prometheus::Scrape scrape, AgeSources sources, ReadingsDone done)
      : scrape_(std::move(scrape)), sources_(std::move(sources)), done_(std::move(done)) {}

  void read_queues(prometheus::Readings readings) {
    readings_ = std::move(readings);
    inspect::AgeRequest request{.with_timestamps = scrape_.lists_objects(),
                                .limits = sources_.limits};
    for (const prometheus::QueueReading& queue : readings_.queues)
      if (queue.ready + queue.unacknowledged > 0) request.queues.push_back(queue.info->id);
    if (request.queues.empty()) return read_consumers();
    inspect::walk_ages(sources_.lanes, std::move(request),
                       runtime::posting<inspect::FoundAges>(
                           sources_.worker, [self = shared_from_this()](inspect::FoundAges found) {
                             attach_found_ages(self->readings_, std::move(found));
                             self->read_consumers();
                           }));
  }

 private:
  void read_consumers() {
    if (!scrape_.wants_totals()) return done_(std::move(readings_));
    using Rows = std::vector<inspect::StuckConsumer>;
    inspect::find_stuck_consumers(
        sources_.contexts, {{}, prometheus::max_named_queues, sources_.limits},
        runtime::posting<Rows>(sources_.worker, [self = shared_from_this()](Rows stuck) {
          self->readings_.overdue.stuck = std::move(stuck);
          self->done_(std::move(self->readings_));
        }));
  }

  const prometheus::Scrape scrape_;
  const AgeSources sources_;
  const ReadingsDone done_;
  prometheus::Readings readings_;
};

}  // namespace

ReadingsDone adding_age_readings(const prometheus::Scrape& scrape, AgeSources sources,
                                 ReadingsDone done) {
  if (!scrape.wants("queue_metrics")) return done;
  return std::bind_front(
      &AgeReadings::read_queues,
      std::make_shared<AgeReadings>(scrape, std::move(sources), std::move(done)));
}

}  // namespace warren
