#include "broker/shovel/connection_pool.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "broker/shovel/channel_carrier.h"

namespace warren::shovel {

namespace {

auto login_of(const Uri& uri) {
  return std::tie(uri.vhost, uri.host, uri.port, uri.account.user, uri.account.password, uri.tls,
                  uri.logs_in_by_certificate);
}

}  // namespace

ConnectionPool::ConnectionPool(asio::any_io_executor executor, ConnectInProcess connect_in_process)
    : executor_(std::move(executor)), connect_in_process_(std::move(connect_in_process)) {}

void ConnectionPool::close() {
  for (const Entry& entry : std::exchange(entries_, {}))
    if (const auto carrier = entry.carrier.lock()) carrier->fail("stopped");
}

bool ConnectionPool::Entry::is_closed() const {
  const auto known = carrier.lock();
  return !known || known->is_closed();
}

std::size_t ConnectionPool::connections() const {
  return entries_.size() - std::ranges::count_if(entries_, &Entry::is_closed);
}

std::shared_ptr<ChannelCarrier> ConnectionPool::carrier_for(const Uri& uri, const std::string& name,
                                                            Side side, bool is_private) {
  std::erase_if(entries_, [](const Entry& entry) { return entry.is_closed(); });
  std::uint16_t channel_max = max_channels;
  for (const Entry& entry : entries_) {
    if (is_private || entry.is_private || entry.side != side || entry.name != name ||
        login_of(entry.uri) != login_of(uri))
      continue;
    auto carrier = entry.carrier.lock();
    if (carrier->has_room_for_channel()) return carrier;
    channel_max = std::min(channel_max, carrier->channel_max());
  }
  auto carrier = std::make_shared<ChannelCarrier>(
      executor_, ChannelCarrier::Options{.name = name,
                                         .side = side,
                                         .is_shared = true,
                                         .wants_native_frames = true,
                                         .channel_max = channel_max});
  entries_.push_back({uri, name, side, is_private, carrier});
  carrier->open(uri, connect_in_process_);
  return carrier;
}

}  // namespace warren::shovel
