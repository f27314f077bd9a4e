// ConnectionContext: what the sessions and links of one connection share. Owned by the connection;
// lives on its reactor.
#pragma once

#include <boost/container/flat_map.hpp>
#include <cstddef>
#include <functional>
#include <string>
#include "broker/amqp10_codec/message_decoder.h"
#include "broker/protocols/amqp10/failure.h"
#include "broker/protocols/amqp10/output.h"
#include "broker/protocols/amqp10/transactions/transactions.h"

namespace warren::amqp10 {

class Link;

struct ConnectionContext {
  const Settings& settings;
  service::Client& client;
  Output& output;
  const net::ConnectionInfo& info;
  const std::function<void(const Failure&)> fail;  // closes the connection
  Transactions transactions{};
  MessageDecoder decoder{};  // for messages that arrive in one frame
  // All links, by the number of their service::Channel.
  boost::container::flat_map<ChannelNumber, Link*> links{};
  std::size_t partial_messages = 0;
  std::size_t congested_bytes = 0;        // see Settings::congested_bytes
  std::string container_id{};             // the client's; in JMS, its client id
  queue::FencingEpoch client_id_epoch{};  // set if it owns that id: see ClientIdClaim

  // Makes the commit fail if `state` names a transaction, because its frame has had no effect.
  void fail_transaction(const DeliveryState& state) const {
    if (!state.txn_id) return;
    if (const auto found = transactions.find(*state.txn_id)) (*found)->enlist_publish().reset();
  }
};

}  // namespace warren::amqp10
