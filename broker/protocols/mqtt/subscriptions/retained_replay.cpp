#include "broker/protocols/mqtt/subscriptions/retained_replay.h"

#include <algorithm>
#include <utility>

namespace warren::mqtt {

void RetainedReplay::add(const std::vector<std::string>& filters) {
  waiting_.insert(filters.begin(), filters.end());
  if (waiting_.size() > table_.size())
    std::erase_if(waiting_,
                  [this](const std::string& text) { return table_.find(text) == nullptr; });
  if (!scan_) read_page();
}

bool RetainedReplay::advance() {
  if (awaits_cluster_) return true;
  for (; sent_ < page_.messages.size(); ++sent_)
    if (!context_.output.has_room() || !send(page_.messages[sent_])) return true;
  return read_page();
}

// Returns false if nothing is left to read.
bool RetainedReplay::read_page() {
  const bool is_abandoned = std::ranges::none_of(
      scanned_, [this](const std::string& text) { return table_.find(text) != nullptr; });
  if (page_.is_last || is_abandoned) {
    const service::ReactorContext& node = context_.client.context();
    const catalog::QueueInfo* store =
        node.catalog().retained_store(context_.client.login().vhost());
    if (store == nullptr || waiting_.empty()) return false;
    scanned_.assign(waiting_.begin(), waiting_.end());
    waiting_.clear();
    scan_ = std::make_unique<service::RetainedScan>(
        service::RetainedScan::Ports{node.reactor(), node.groups(), node.memory()}, *store,
        scanned_);
  }
  page_ = {};
  sent_ = 0;
  awaits_cluster_ = true;
  scan_->next([this](Result<service::RetainedPage> page) {
    if (!page) return context_.fail_with(page.error());
    page_ = *std::move(page);
    has_read_ = true;
    awaits_cluster_ = false;
    context_.client.work_budget().touch();
  });
  return true;
}

// Returns false if it must be called again for the same message.
bool RetainedReplay::send(const queue::Content& content) {
  OutboundMessage message = writer_.prepare(content, content.properties, {});
  Publish& publish = message.publish;
  publish.retain = true;
  if (!admitted_) {
    const Subscription* subscription = table_.find(scanned_[page_.filter]);
    if (subscription == nullptr || (subscription->options.no_local && message.is_own)) return true;
    publish.qos = std::min(publish.qos, subscription->options.qos);
    publish.subscription_ids = match_of(*subscription).ids;
    if (!writer_.fits(message)) return true;
    if (publish.qos == 0) {
      writer_.write(message);
      return true;
    }
    if (!in_flight_.has_room()) return false;
    admitted_ = Admitted{publish.qos, in_flight_.next_spare_id(), subscription->id};
    awaits_cluster_ = true;
    in_flight_.add_retained(admitted_->packet_id, publish.qos, [this] {
      awaits_cluster_ = false;
      context_.client.work_budget().touch();
    });
    if (awaits_cluster_) return false;
  }
  const Admitted admitted = std::exchange(admitted_, std::nullopt).value();
  publish.qos = admitted.qos;
  publish.packet_id = admitted.packet_id;
  if (admitted.subscription_id != 0) publish.subscription_ids = {&admitted.subscription_id, 1};
  writer_.write(message);
  return true;
}

}  // namespace warren::mqtt
