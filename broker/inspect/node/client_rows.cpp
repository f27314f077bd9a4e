#include "broker/inspect/node/client_rows.h"

#include <string>
#include <utility>
#include <vector>

#include "broker/inspect/argument_rows.h"
#include "broker/inspect/node/log/log_client_rows.h"

namespace warren::inspect {

namespace {

using ClientDescriptions = std::vector<service::ClientDescription>;

std::vector<Connection> take_connection_rows(ClientDescriptions& clients) {
  std::vector<Connection> rows;
  for (service::ClientDescription& client : clients) {
    rows.push_back(std::move(client.row));
    rows.back().client_properties = inspect::rows_of(client.properties);
  }
  return rows;
}

std::vector<TlsSession> tls_session_rows(const ClientDescriptions& clients) {
  std::vector<TlsSession> rows;
  const tls::PeerCertificate none;
  for (const service::ClientDescription& client : clients) {
    if (!client.tls) continue;
    const tls::SessionInfo& info = *client.tls;
    const tls::PeerCertificate& peer = info.peer ? *info.peer : none;
    rows.push_back({client.row.name, "", info.protocol, info.key_exchange, info.cipher, info.hash,
                    peer.subject, peer.issuer, peer.validity});
  }
  return rows;
}

std::vector<Amqp10Connection> take_amqp10_rows(ClientDescriptions& clients) {
  std::vector<Amqp10Connection> rows;
  for (service::ClientDescription& client : clients)
    if (client.row.protocol == amqp10_protocol)
      rows.push_back({std::move(client.row.name), "", std::move(client.container_id),
                      std::move(client.sessions)});
  return rows;
}

std::vector<Channel> take_channel_rows(ClientDescriptions& clients) {
  std::vector<Channel> rows;
  for (service::ClientDescription& client : clients)
    for (service::ChannelDescription& channel : client.channels)
      rows.push_back(std::move(channel.row));
  return rows;
}

std::vector<Consumer> take_consumer_rows(ClientDescriptions& clients) {
  std::vector<Consumer> rows;
  for (service::ClientDescription& client : clients)
    for (service::ChannelDescription& channel : client.channels)
      for (service::ConsumerDescription& consumer : channel.consumers) {
        rows.push_back(std::move(consumer.row));
        rows.back().arguments = inspect::rows_of(consumer.arguments);
      }
  for (const service::ClientDescription& client : clients)
    for (const LogSubscription& subscription : client.log_subscriptions)
      rows.push_back(consumer_row(client.row, subscription));
  for (const service::ClientDescription& client : clients)
    for (const service::FetchedStream& fetched : client.fetched_streams)
      rows.push_back(consumer_row(client, fetched));
  return rows;
}

std::vector<ConsumerActivity> take_activity_rows(ClientDescriptions& clients) {
  std::vector<ConsumerActivity> rows;
  for (service::ClientDescription& client : clients)
    for (service::ChannelDescription& channel : client.channels)
      for (service::ConsumerDescription& consumer : channel.consumers) {
        rows.push_back(std::move(consumer.activity));
        rows.back().client = service::client_name(client);
      }
  for (const service::ClientDescription& client : clients)
    for (const LogSubscription& subscription : client.log_subscriptions) {
      rows.push_back(activity_row(client.row, subscription));
      rows.back().client = service::client_name(client);
    }
  return rows;
}

template <typename Row>
std::string encode_with_node(std::vector<Row> rows, const std::string& node, Form form) {
  for (Row& row : rows)
    row.node = node;
  return encode_rows(rows, form);
}

}  // namespace

void list_clients(const QuerySources& sources, QueryKind asked,
                  const service::ListingRequest& request, Form form, QueryDone done) {
  const auto front_end = sources.health.front_end();
  if (!front_end) return done("");
  front_end->clients.list(request, [node = sources.node_name, asked, form,
                                    done = std::move(done)](ClientDescriptions clients) {
    if (asked == QueryKind::connections)
      done(encode_with_node(take_connection_rows(clients), node, form));
    else if (asked == QueryKind::tls_sessions)
      done(encode_with_node(tls_session_rows(clients), node, form));
    else if (asked == QueryKind::amqp10)
      done(encode_with_node(take_amqp10_rows(clients), node, form));
    else if (asked == QueryKind::activities)
      done(encode_with_node(take_activity_rows(clients), node, form));
    else if (asked == QueryKind::log_readers)
      done(encode_with_node(log_readers(clients), node, form));
    else if (asked == QueryKind::log_publishers)
      done(encode_with_node(take_log_publishers(clients), node, form));
    else if (asked == QueryKind::log_subscriptions)
      done(encode_with_node(take_log_subscriptions(clients), node, form));
    else if (asked == QueryKind::channels)
      done(encode_with_node(take_channel_rows(clients), node, form));
    else
      done(encode_with_node(take_consumer_rows(clients), node, form));
  });
}

}  // namespace warren::inspect
