#include "broker/cluster/mail.h"

#include <utility>

namespace warren::cluster {

void Mail::add(NodeId node, GroupId group, session::ToHost message) {
  (node == self_ ? own_ : to_hosts_[node]).push_back({group, std::move(message)});
}

void Mail::add(GroupId group, session::ToClient message) {
  session::ToClients& list = to_clients_[message.session.node];
  list.push_back({group, std::move(message)});
}

void Mail::send() {
  for (const auto& [node, messages] : std::exchange(to_hosts_, {}))
    wire_.send(node, messages);
  for (const auto& [node, messages] : std::exchange(to_clients_, {}))
    wire_.send(node, messages);
  boost::container::small_vector<queue_group::GroupNews, 8> sorted(outlets_.size());
  for (queue_group::News& item : news_.items) {
    if (!std::holds_alternative<queue_group::news::Room>(item.what))
      sorted[item.key % sorted.size()].items.push_back(std::move(item));
    else
      for (queue_group::GroupNews& each : sorted)
        each.items.push_back(item);
  }
  news_.items.clear();
  // A few octets are worth no wake-up: they are told with the next news.
  for (std::size_t outlet = 0; outlet < sorted.size(); ++outlet)
    if (!sorted[outlet].items.empty() || taken_[outlet] >= transit_octets / 4)
      tell(outlet, std::move(sorted[outlet]));
}

void Mail::tell(std::size_t outlet, queue_group::GroupNews news) {
  Outlet& to = *outlets_[outlet];
  runtime::Task task = [&to, lane = lane_, taken = std::exchange(taken_[outlet], 0),
                        news = std::move(news)]() mutable {
    to.on_news(lane, taken, std::move(news));
  };
  if (outlet == lane_)
    to.reactor().at_turn_end(std::move(task));
  else
    to.reactor().post(std::move(task));
}

}  // namespace warren::cluster
