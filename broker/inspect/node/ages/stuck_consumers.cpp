#include "broker/inspect/node/ages/stuck_consumers.h"

#include <algorithm>
#include <iterator>
#include <map>
#include <tuple>
#include <utility>

#include "broker/runtime/post_to_all.h"
#include "broker/service/channel.h"
#include "broker/service/client.h"
#include "broker/service/client_description.h"
#include "broker/service/stats/held_messages.h"

namespace warren::inspect {

namespace {

// Searches the clients of one reactor, within one of its tasks.
class StuckSearch {
 public:
  StuckSearch(const service::ReactorContext& context, const StuckRequest& request)
      : context_(context),
        request_(request),
        now_{context.reactor().now(), metrics::period_at(context.reactor().wall_ms())} {}

  std::vector<StuckConsumer> run() {
    for (const service::Client* client : context_.clients()) {
      if (client->kind() == service::Client::Kind::internal) continue;
      for (const service::Channel* channel : client->channels())
        if (service::may_hold_since(*channel, now_.boot - request_.limits.stuck_consumer))
          search(*client, *channel);
    }
    std::vector<StuckConsumer> rows;
    rows.reserve(worst_.size());
    for (const auto& [queue, found] : worst_)
      rows.push_back(found.row);
    rows = worst_of_each_queue(std::move(rows));
    for (std::size_t i = 0; i < std::min(rows.size(), request_.described); ++i)
      describe(rows[i]);
    return rows;
  }

 private:
  struct Found {
    StuckConsumer row{.consumers = 0};
    const service::Client* client = nullptr;
    const service::Consumer* consumer = nullptr;
  };

  bool watches(QueueId id) const {
    if (!request_.queues.empty() && std::ranges::count(request_.queues, id) == 0) return false;
    const catalog::QueueInfo* queue = context_.catalog().queue(id);
    return queue != nullptr && request_.limits.watches(*queue);
  }

  void search(const service::Client& client, const service::Channel& channel) {
    const service::Subscriber& subscriber = channel.subscriber();
    for (const auto& [key, held] : service::held_messages(channel)) {
      const auto [queue, number] = key;
      const BootTime held_for = now_.boot - held.oldest_delivery;
      if (held_for < request_.limits.stuck_consumer || !watches(queue)) continue;
      const service::Consumer* consumer = subscriber.consumers().find(number);
      const Milliseconds limit = request_.limits.stuck_after(subscriber.ack_timeout(queue, number));
      if (!is_stuck(held, consumer ? consumer->activity : service::ConsumerCounts(), limit, now_))
        continue;
      Found& worst = worst_[queue];
      const auto held_ms = static_cast<std::uint64_t>(held_for / Milliseconds(1));
      if (held_ms >= worst.row.held_ms)
        worst = {{queue, held.count, held_ms, worst.row.consumers}, &client, consumer};
      ++worst.row.consumers;
    }
  }

  void describe(StuckConsumer& row) const {
    const Found& found = worst_.at(row.queue_id);
    const catalog::QueueInfo& queue = *context_.catalog().queue(row.queue_id);
    row.vhost = queue.vhost;
    row.queue = queue.name;
    if (found.consumer != nullptr) row.tag = found.consumer->tag;
    row.client = service::client_name(found.client->describe({}));
    row.connection = found.client->name();
  }

  const service::ReactorContext& context_;
  const StuckRequest& request_;
  const service::ClockReading now_;
  std::map<QueueId, Found> worst_;
};

}  // namespace

void find_stuck_consumers(std::vector<std::shared_ptr<service::ReactorContext>> contexts,
                          StuckRequest request,
                          std::function<void(std::vector<StuckConsumer>)> done) {
  if (contexts.empty() || request.limits.stuck_consumer == Milliseconds(0)) return done({});
  std::vector<runtime::Scheduler*> reactors;
  for (const std::shared_ptr<service::ReactorContext>& context : contexts)
    reactors.push_back(&context->reactor());
  // Each reactor writes only its own part.
  const auto parts = std::make_shared<std::vector<std::vector<StuckConsumer>>>(contexts.size());
  runtime::post_to_all(
      reactors,
      [parts, contexts = std::move(contexts), request = std::move(request)](std::size_t reactor) {
        (*parts)[reactor] = StuckSearch(*contexts[reactor], request).run();
      },
      [parts, done = std::move(done)] {
        std::vector<StuckConsumer> all;
        for (std::vector<StuckConsumer>& part : *parts)
          std::ranges::move(part, std::back_inserter(all));
        done(worst_of_each_queue(std::move(all)));
      });
}

std::vector<StuckConsumer> worst_of_each_queue(std::vector<StuckConsumer> rows) {
  std::ranges::sort(rows, [](const StuckConsumer& a, const StuckConsumer& b) {
    return std::tie(b.held_ms, a.queue_id) < std::tie(a.held_ms, b.queue_id);
  });
  std::vector<StuckConsumer> worst;
  std::map<QueueId, std::size_t> positions;
  for (StuckConsumer& row : rows) {
    const auto [position, is_new] = positions.emplace(row.queue_id, worst.size());
    if (is_new)
      worst.push_back(std::move(row));
    else
      worst[position->second].consumers += row.consumers;
  }
  return worst;
}

}  // namespace warren::inspect
