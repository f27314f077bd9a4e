#include "broker/service/bookkeeper.h"

#include <utility>
#include "broker/service/traffic.h"

namespace warren::service {

using metrics::Flow;

Bookkeeper::Bookkeeper(Broker& broker, const std::string& vhost)
    : broker_(broker), traffic_(broker.traffic()), vhost_(traffic_.vhost(vhost)) {}

void Bookkeeper::close() {
  if (publishes_) --traffic_.totals().publishers;
}

void Bookkeeper::aim_at(std::span<const QueueId> queues) {
  const catalog::Snapshot& catalog = broker_.catalog();
  targets_.clear();
  for (QueueId id : queues)
    targets_.push_back(&traffic_.queue(catalog, id));
}

void Bookkeeper::routed(const Message& message, bool found) {
  count(Flow::publish);
  FlowMeter& through = exchange(message.exchange);
  through.add(Flow::publish, traffic_.now());
  if (!found) {
    const Flow fate = message.mandatory ? Flow::return_unroutable : Flow::drop_unroutable;
    through.add(fate, traffic_.now());
    return count(fate);
  }
  through.add(Flow::routed, traffic_.now(), targets_.size());
  traffic_.totals().flow[Flow::routed] += targets_.size();
  for (QueueTraffic* queue : targets_)
    count(Flow::publish, *queue);
}

void Bookkeeper::received(std::uint64_t body_octets, PublishTag tag) {
  metrics::Totals& totals = traffic_.totals();
  totals.body_sizes.add(body_octets);
  if (tag != 0) ++totals.published_for_confirm;
  if (!std::exchange(publishes_, true)) ++totals.publishers;
}

void Bookkeeper::count(Flow what, QueueId queue) {
  check_catalog();
  if (queue_ == nullptr || queue != queue_id_) {
    queue_ = &traffic_.queue(broker_.catalog(), queue);
    queue_id_ = queue;
  }
  count(what);
  count(what, *queue_);
}

void Bookkeeper::count(Flow what) {
  flow_.add(what, traffic_.now());
  vhost_->flow.add(what, traffic_.now());
  ++traffic_.totals().flow[what];
}

void Bookkeeper::count(Flow what, QueueTraffic& queue) {
  queue.flow.add(what, traffic_.now());
  ++traffic_.totals().by_queue_type[std::to_underlying(queue.type)][what];
}

FlowMeter& Bookkeeper::exchange(std::string_view name) {
  check_catalog();
  if (exchange_ != nullptr && exchange_->first == name) return exchange_->second;
  auto& all = vhost_->exchanges;
  auto found = all.find(name);
  if (found == all.end()) found = all.emplace(name, metrics::keep_among(all.size())).first;
  exchange_ = &*found;
  return found->second;
}

void Bookkeeper::check_catalog() {
  const CatalogIndex index = broker_.catalog().index();
  if (std::exchange(index_, index) == index) return;
  exchange_ = nullptr;
  queue_ = nullptr;
}

}  // namespace warren::service
