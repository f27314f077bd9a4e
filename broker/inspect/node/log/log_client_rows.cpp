#include "broker/inspect/node/log/log_client_rows.h"

#include <algorithm>
#include <string>
#include <utility>

namespace warren::inspect {

namespace {

template <typename Row>
std::vector<Row> take_log_rows(std::span<service::ClientDescription> clients,
                               std::vector<Row> service::ClientDescription::* field) {
  std::vector<Row> rows;
  for (service::ClientDescription& client : clients)
    for (Row& row : client.*field) {
      row.connection = client.row.name;
      row.user = client.row.user;
      row.vhost = client.row.vhost;
      rows.push_back(std::move(row));
    }
  return rows;
}

// RabbitMQ's tag.
std::string subscription_tag(const LogSubscription& subscription) {
  return "stream.subid-" + std::to_string(subscription.id);
}

std::string fetch_tag(const service::ClientDescription& client) {
  return "kafka." + service::client_name(client);
}

// Clients send the name under which they store their offset in this property.
std::string offset_name_of(const LogSubscription& subscription) {
  const auto name = std::ranges::find(subscription.properties, "name", &Argument::name);
  return name == subscription.properties.end() ? "" : name->value;
}

}  // namespace

std::vector<LogPublisher> take_log_publishers(std::span<service::ClientDescription> clients) {
  return take_log_rows(clients, &service::ClientDescription::log_publishers);
}

std::vector<LogSubscription> take_log_subscriptions(std::span<service::ClientDescription> clients) {
  return take_log_rows(clients, &service::ClientDescription::log_subscriptions);
}

std::vector<LogReader> log_readers(std::span<const service::ClientDescription> clients) {
  std::vector<LogReader> rows;
  for (const service::ClientDescription& client : clients) {
    const std::string& connection = client.row.name;
    const std::string name = service::client_name(client);
    for (const LogSubscription& one : client.log_subscriptions)
      rows.push_back({one.stream, "", connection, ConsumerNumber(one.id), subscription_tag(one),
                      name, connection, offset_name_of(one), one.position});
    for (const service::FetchedStream& one : client.fetched_streams)
      rows.push_back({one.stream, "", connection, ConsumerNumber(one.stream.value),
                      fetch_tag(client), name, connection, "", one.position});
    for (const service::ChannelDescription& channel : client.channels)
      for (const service::ConsumerDescription& one : channel.consumers)
        if (one.position)
          rows.push_back({one.queue, "", one.row.channel, one.row.number, one.row.tag, name,
                          connection, one.row.tag, *one.position});
  }
  return rows;
}

Consumer consumer_row(const Connection& connection, const LogSubscription& subscription) {
  return {.vhost = connection.vhost,
          .queue = subscription.queue,
          .tag = subscription_tag(subscription),
          .user = connection.user,
          .channel = connection.name,
          .connection = connection.name,
          .number = ConsumerNumber(subscription.id),
          .ack_required = false,
          .active = subscription.position.active,
          .activity_status = std::string(subscription.activity_status()),
          .arguments = subscription.properties};
}

Consumer consumer_row(const service::ClientDescription& client,
                      const service::FetchedStream& fetched) {
  return {.vhost = client.row.vhost,
          .queue = fetched.queue,
          .tag = fetch_tag(client),
          .user = client.row.user,
          .channel = client.row.name,
          .connection = client.row.name,
          .number = ConsumerNumber(fetched.stream.value),
          .ack_required = false};
}

ConsumerActivity activity_row(const Connection& connection, const LogSubscription& subscription) {
  using metrics::Moments;
  const auto consumed = [&](std::size_t moment) {
    return subscription.flow.at(LogFlow::consumed, moment);
  };
  return {.channel = connection.name,
          .number = ConsumerNumber(subscription.id),
          .deliveries = consumed(Moments::rate_end) - consumed(Moments::rate_begin),
          .room = subscription.credits};
}

}  // namespace warren::inspect
