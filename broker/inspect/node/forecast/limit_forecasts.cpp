#include "broker/inspect/node/forecast/limit_forecasts.h"

#include <algorithm>
#include <atomic>
#include <memory>
#include <optional>
#include <utility>

#include "broker/cluster/lane/lanes.h"
#include "broker/inspect/node/lane_rows.h"

namespace warren::inspect {

namespace {

// A slice takes about a millisecond. Looking a queue up costs as much as visiting some messages.
constexpr std::size_t forecast_slice_messages = 32'768, forecast_queue_cost = 32;
// After this time the rest is estimated, so that the answer arrives within the query's time limit.
constexpr Milliseconds exact_forecast_time{2000};

// Each lane fills its own part, and the last one to finish sends them all.
struct ForecastRound {
  Query query;
  std::vector<std::string> parts;
  std::function<void(std::vector<std::string>)> done;
  std::atomic<std::size_t> lanes_left = 0;
};

// One lane's share of a round. It lives until that share is done.
class LaneForecasts : public std::enable_shared_from_this<LaneForecasts> {
 public:
  LaneForecasts(std::shared_ptr<ForecastRound> round, cluster::Lane& lane, std::size_t index)
      : round_(std::move(round)), lane_(lane), index_(index) {}

  void run_slice() {
    const BootTime now = lane_.reactor().now();
    if (!exact_until_) exact_until_ = now + exact_forecast_time;
    for (std::size_t budget = forecast_slice_messages; list_ < round_->query.forecasts.size();) {
      const QueuesWithLimits& list = round_->query.forecasts[list_];
      if (position_ == list.queues.size()) {
        ++list_;
        position_ = 0;
      } else if (budget > 0 && forecast(list.queues[position_], list.limits, now, budget)) {
        forecaster_.reset();
        ++position_;
      } else {
        return lane_.reactor().post([self = shared_from_this()] { self->run_slice(); });
      }
    }
    round_->parts[index_] = round_->query.encode(rows_);
    if (--round_->lanes_left == 0) round_->done(std::move(round_->parts));
  }

 private:
  // Returns false if the queue needs another slice.
  bool forecast(QueueId id, const queue::NewLimits& limits, BootTime now, std::size_t& budget) {
    budget -= std::min(budget, forecast_queue_cost);
    const catalog::QueueInfo* info = catalog_of(lane_).queue(id);
    const queue_group::QueueLeader* leader =
        info == nullptr ? nullptr : lane_.queues().leader(info->group);
    if (leader == nullptr) return true;
    const queue::DispatchContext& context = leader->dispatcher().context();
    if (!forecaster_) forecaster_.emplace(context, id, limits, now);
    if (now < *exact_until_ && !forecaster_->advance(context, budget)) return false;
    rows_.push_back(forecaster_->forecast());
    return true;
  }

  const std::shared_ptr<ForecastRound> round_;
  cluster::Lane& lane_;
  const std::size_t index_;
  std::size_t list_ = 0, position_ = 0;  // the current queue in Query::forecasts
  std::optional<queue::LimitForecaster> forecaster_;
  std::optional<BootTime> exact_until_;
  std::vector<queue::LimitForecast> rows_;
};

}  // namespace

Query forecast_query(const std::map<queue::NewLimits, std::vector<QueueId>>& queues) {
  Query query{.asked = std::to_underlying(QueryKind::forecasts)};
  for (const auto& [limits, ids] : queues)
    query.forecasts.push_back({limits, ids});
  return query;
}

void answer_forecast_query(const cluster::Lanes& lanes, const Query& query,
                           std::function<void(std::vector<std::string>)> done) {
  const auto round = std::make_shared<ForecastRound>();
  round->query = query;
  round->parts.resize(lanes.size());
  round->done = std::move(done);
  round->lanes_left = lanes.size();
  for (std::size_t i = 0; i < lanes.size(); ++i)
    lanes.at(i).reactor().post(
        [share = std::make_shared<LaneForecasts>(round, lanes.at(i), i)] { share->run_slice(); });
}

}  // namespace warren::inspect
