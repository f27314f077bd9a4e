#include "broker/protocols/mqtt/subscriptions/retained_replay.h"

#include <algorithm>
#include <utility>

namespace warren::mqtt {

void RetainedReplay::add(const std::vector<std::string>& filters) {
  waiting_.insert(filters.begin(), filters.end());
  if (waiting_.size() > 2 * table_.size())
    std::erase_if(waiting_,
                  [this](const std::string& text) { return table_.find(text) == nullptr; });
  if (!scan_) read_page();
}

bool RetainedReplay::advance() {
  if (awaits_cluster_) return true;
  while (next_ < page_.messages.size() || !admitted_.empty()) {
    if (!context_.output.has_room()) return true;
    if (!admitted_.empty() && admitted_.front().may_send) {
      send(admitted_.front());
      admitted_.pop_front();
      continue;
    }
    // Later messages are admitted while the first one waits, so that their ids share a commit.
    if (next_ == page_.messages.size() || !admit(next_)) return true;
    ++next_;
  }
  return read_page();
}

// Returns false if nothing is left to read.
bool RetainedReplay::read_page() {
  while (abandoned_ < scanned_.size() && table_.find(scanned_[abandoned_]) == nullptr)
    ++abandoned_;
  if (page_.is_last || abandoned_ == scanned_.size()) {
    const service::ReactorContext& node = context_.client.context();
    const catalog::QueueInfo* store =
        node.catalog().retained_store(context_.client.login().vhost());
    if (store == nullptr || waiting_.empty()) return false;
    scanned_.assign(waiting_.begin(), waiting_.end());
    abandoned_ = 0;
    waiting_.clear();
    scan_ = std::make_unique<service::RetainedScan>(
        service::RetainedScan::Ports{node.reactor(), node.groups(), node.memory()}, *store,
        scanned_);
  }
  page_ = {};
  next_ = 0;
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
bool RetainedReplay::admit(std::size_t index) {
  const queue::Content& content = page_.messages[index];
  OutboundMessage message = writer_.prepare(content, content.properties, {});
  Publish& publish = message.publish;
  publish.retain = true;
  const Subscription* subscription = table_.find(scanned_[page_.filter]);
  if (subscription == nullptr || (subscription->options.no_local && message.is_own)) return true;
  publish.qos = std::min(publish.qos, subscription->options.qos);
  publish.subscription_ids = match_of(*subscription).ids;
  if (!writer_.fits(message)) {
    writer_.report_too_large(message);
    return true;
  }
  if (publish.qos == 0) {
    if (!admitted_.empty()) return false;
    writer_.write(message);
    return true;
  }
  if (!in_flight_.has_room()) return false;
  admitted_.push_back({index, publish.qos, in_flight_.next_spare_id(), subscription->id, false});
  Admitted* admitted = &admitted_.back();  // a deque does not move its elements
  in_flight_.add_retained(admitted->packet_id, publish.qos, [this, admitted] {
    admitted->may_send = true;
    context_.client.work_budget().touch();
  });
  return true;
}

void RetainedReplay::send(const Admitted& admitted) {
  const queue::Content& content = page_.messages[admitted.index];
  OutboundMessage message = writer_.prepare(content, content.properties, {});
  Publish& publish = message.publish;
  publish.retain = true;
  publish.qos = admitted.qos;
  publish.packet_id = admitted.packet_id;
  if (admitted.subscription_id != 0) publish.subscription_ids = {&admitted.subscription_id, 1};
  writer_.write(message);
}

}  // namespace warren::mqtt
