#include <array>
#include <functional>
#include <string_view>
#include <utility>
#include <vector>

#include "broker/protocols/prometheus/families.h"

namespace warren::prometheus {

namespace {

using enum Type;
using metrics::Churn;
using metrics::Flow;
using metrics::ProtocolTotals;
using Channel = ChannelReading;
using Connection = ConnectionReading;

// The three metric names of one message flow: total, per channel, and per exchange or queue.
struct FlowNames {
  Flow flow;
  std::string_view help, global, of_channel, of_object;
};

constexpr FlowNames publishes[] = {
    {Flow::publish, "Messages received from publishers", "rabbitmq_global_messages_received_total",
     "rabbitmq_channel_messages_published_total", "rabbitmq_exchange_messages_published_total"},
    {Flow::confirm, "Messages confirmed to publishers", "rabbitmq_global_messages_confirmed_total",
     "rabbitmq_channel_messages_confirmed_total", "rabbitmq_exchange_messages_confirmed_total"},
    {Flow::return_unroutable, "Unroutable mandatory messages returned to publishers",
     "rabbitmq_global_messages_unroutable_returned_total",
     "rabbitmq_channel_messages_unroutable_returned_total",
     "rabbitmq_exchange_messages_unroutable_returned_total"},
    {Flow::drop_unroutable, "Unroutable messages dropped because they were not mandatory",
     "rabbitmq_global_messages_unroutable_dropped_total",
     "rabbitmq_channel_messages_unroutable_dropped_total",
     "rabbitmq_exchange_messages_unroutable_dropped_total"}};

constexpr FlowNames deliveries[] = {
    {Flow::deliver, "Messages delivered to consumers with manual acknowledgement",
     "rabbitmq_global_messages_delivered_consume_manual_ack_total",
     "rabbitmq_channel_messages_delivered_ack_total",
     "rabbitmq_queue_messages_delivered_ack_total"},
    {Flow::deliver_no_ack, "Messages delivered to consumers with automatic acknowledgement",
     "rabbitmq_global_messages_delivered_consume_auto_ack_total",
     "rabbitmq_channel_messages_delivered_total", "rabbitmq_queue_messages_delivered_total"},
    {Flow::get, "Messages fetched by basic.get with manual acknowledgement",
     "rabbitmq_global_messages_delivered_get_manual_ack_total", "rabbitmq_channel_get_ack_total",
     "rabbitmq_queue_get_ack_total"},
    {Flow::get_no_ack, "Messages fetched by basic.get with automatic acknowledgement",
     "rabbitmq_global_messages_delivered_get_auto_ack_total", "rabbitmq_channel_get_total",
     "rabbitmq_queue_get_total"},
    {Flow::get_empty, "Calls of basic.get that returned no message",
     "rabbitmq_global_messages_get_empty_total", "rabbitmq_channel_get_empty_total",
     "rabbitmq_queue_get_empty_total"},
    {Flow::redeliver, "Messages delivered with the redelivered flag",
     "rabbitmq_global_messages_redelivered_total", "rabbitmq_channel_messages_redelivered_total",
     "rabbitmq_queue_messages_redelivered_total"},
    {Flow::ack, "Messages acknowledged by consumers", "rabbitmq_global_messages_acknowledged_total",
     "rabbitmq_channel_messages_acked_total", "rabbitmq_queue_messages_acked_total"}};

// In the order of metrics::Protocol.
constexpr auto protocol_labels = std::to_array<std::string_view>(
    {"amqp091", "amqp10", "mqtt310", "mqtt311", "mqtt50", "stream", "kafka"});
static_assert(protocol_labels.size() == metrics::kinds<metrics::Protocol>);

void add_by_protocol(Page& page, const Metric& metric, const metrics::Totals& totals,
                     std::function<std::uint64_t(const ProtocolTotals&)> value) {
  page.add_samples(metric, [&totals, value = std::move(value)](Text& text) {
    for (std::size_t protocol = 0; protocol < protocol_labels.size(); ++protocol)
      text.label("protocol", protocol_labels[protocol])
          .sample(static_cast<double>(value(totals.by_protocol[protocol])));
  });
}

void add_by_queue_type(Page& page, const Metric& metric, const metrics::Totals& totals,
                       std::vector<Flow> flows) {
  page.add_samples(metric, [&totals, flows = std::move(flows)](Text& text) {
    for (std::size_t protocol = 0; protocol < protocol_labels.size(); ++protocol)
      for (std::size_t type = 0; type < metrics::kinds<metrics::QueueType>; ++type) {
        std::uint64_t sum = 0;
        for (const Flow flow : flows)
          sum += totals.by_protocol[protocol].by_queue_type[type][flow];
        text.label("protocol", protocol_labels[protocol])
            .label("queue_type", name_of(static_cast<metrics::QueueType>(type)))
            .sample(static_cast<double>(sum));
      }
  });
}

void add_totals(Page& page, const ClientReadings& clients) {
  const metrics::Totals& totals = clients.totals;
  const auto count_of = [](Flow flow) {
    return [flow](const ProtocolTotals& protocol) { return protocol.flow[flow]; };
  };
  page.add({"rabbitmq_connections", gauge, "Open connections"},
           static_cast<double>(clients.connections.size()));
  page.add({"rabbitmq_channels", gauge, "Open channels"},
           static_cast<double>(clients.channels.size()));
  page.add({"rabbitmq_consumers", gauge, "Consumers"}, static_cast<double>(totals.sum().consumers));
  add_by_protocol(page, {"rabbitmq_global_consumers", gauge, "Consumers"}, totals,
                  &ProtocolTotals::consumers);
  add_by_protocol(
      page, {"rabbitmq_global_publishers", gauge, "Open channels and links that have published"},
      totals, &ProtocolTotals::publishers);
  for (const FlowNames& names : publishes)
    add_by_protocol(page, {names.global, counter, names.help}, totals, count_of(names.flow));
  add_by_protocol(page,
                  {"rabbitmq_global_messages_received_confirm_total", counter,
                   "Messages received from publishers in confirm mode"},
                  totals, &ProtocolTotals::published_for_confirm);
  add_by_protocol(page,
                  {"rabbitmq_global_messages_routed_total", counter,
                   "Messages routed to queues, counted once for each queue"},
                  totals, count_of(Flow::routed));
  for (const FlowNames& names : deliveries)
    add_by_queue_type(page, {names.global, counter, names.help}, totals, {names.flow});
  add_by_queue_type(page,
                    {"rabbitmq_global_messages_delivered_total", counter,
                     "Messages delivered to consumers or fetched by basic.get"},
                    totals, {Flow::deliver, Flow::deliver_no_ack, Flow::get, Flow::get_no_ack});
  page.add_samples({"rabbitmq_message_size_bytes", histogram, "Body sizes of published messages"},
                   [&totals](Text& text) {
                     for (std::size_t protocol = 0; protocol < protocol_labels.size(); ++protocol)
                       text.label("protocol", protocol_labels[protocol])
                           .histogram(totals.by_protocol[protocol].body_sizes);
                   });
}

void add_churn(Page& page, const metrics::Totals& totals) {
  const auto add = [&](std::string_view name, std::string_view help, Churn what) {
    page.add({name, counter, help}, static_cast<double>(totals.churn[what]));
  };
  page.begin_family("connection_churn_metrics");
  add("rabbitmq_connections_opened_total", "Connections opened", Churn::connection_created);
  add("rabbitmq_connections_closed_total", "Connections closed", Churn::connection_closed);
  add("rabbitmq_channels_opened_total", "Channels opened", Churn::channel_created);
  add("rabbitmq_channels_closed_total", "Channels closed", Churn::channel_closed);
  add("rabbitmq_queues_declared_total", "Queue declarations", Churn::queue_declared);
  add("rabbitmq_queues_created_total", "Queues created", Churn::queue_created);
  add("rabbitmq_queues_deleted_total", "Queues deleted", Churn::queue_deleted);
}

void add_logins(Page& page, const ClientReadings& clients) {
  using metrics::Logins;
  const auto add = [&](std::string_view name, std::string_view help,
                       double (*value)(const Logins&)) {
    page.add_samples({name, counter, help}, [&clients, value](Text& text) {
      for (std::size_t protocol = 0; protocol < protocol_labels.size(); ++protocol)
        text.label("protocol", protocol_labels[protocol])
            .sample(value(clients.totals.by_protocol[protocol].logins));
      text.label("protocol", "http").sample(value(clients.http_logins));
    });
  };
  page.begin_family("auth_attempt_metrics");
  add("rabbitmq_auth_attempts_total", "Login attempts",
      [](const Logins& logins) { return static_cast<double>(logins.succeeded + logins.failed); });
  add("rabbitmq_auth_attempts_succeeded_total", "Accepted logins", number<&Logins::succeeded>);
  add("rabbitmq_auth_attempts_failed_total", "Refused logins", number<&Logins::failed>);
}

void add_connections(Page& page, const ClientReadings& clients) {
  // RabbitMQ uses this label name for connections too.
  const auto label = [](Text& text, const Connection& one) { text.label("channel", one.name); };
  constexpr Metric in{"rabbitmq_connection_incoming_bytes_total", counter,
                      "Bytes received from clients"};
  constexpr Metric out{"rabbitmq_connection_outgoing_bytes_total", counter,
                       "Bytes sent to clients"};
  page.begin_family("connection_coarse_metrics");
  if (page.scrape().lists_objects()) {
    page.add_each(
        clients.connections, label,
        {{in, number<&Connection::received_bytes>}, {out, number<&Connection::sent_bytes>}});
  } else {
    page.add(in, static_cast<double>(clients.bytes[metrics::ByteDirection::received]));
    page.add(out, static_cast<double>(clients.bytes[metrics::ByteDirection::sent]));
  }
  constexpr Metric reads{"rabbitmq_connection_incoming_packets_total", counter, "Socket reads"};
  constexpr Metric writes{"rabbitmq_connection_outgoing_packets_total", counter, "Socket writes"};
  page.begin_family("connection_metrics");
  if (page.scrape().lists_objects()) {
    page.add_each(clients.connections, label,
                  {{reads, number<&Connection::reads>}, {writes, number<&Connection::writes>}});
  } else {
    page.add(reads, static_cast<double>(clients.socket_calls.reads));
    page.add(writes, static_cast<double>(clients.socket_calls.writes));
  }
  page.add_objects(
      clients.connections, label,
      {{{"rabbitmq_connection_pending_packets", gauge, "Bytes waiting to be sent to clients"},
        number<&Connection::unsent_bytes>},
       {{"rabbitmq_connection_channels", gauge, "Open channels"}, number<&Connection::channels>}});
}

void add_channels(Page& page, const std::vector<Channel>& channels) {
  page.begin_family("channel_metrics");
  page.add_objects(
      channels, [](Text& text, const Channel& one) { text.label("channel", one.name); },
      {{{"rabbitmq_channel_consumers", gauge, "Consumers"}, number<&Channel::consumers>},
       {{"rabbitmq_channel_messages_unacked", gauge, "Messages delivered but not yet acknowledged"},
        number<&Channel::unacknowledged>},
       {{"rabbitmq_channel_messages_unconfirmed", gauge,
         "Messages published but not yet confirmed"},
        number<&Channel::unconfirmed>},
       {{"rabbitmq_channel_messages_uncommitted", gauge,
         "Messages published in uncommitted transactions"},
        number<&Channel::uncommitted>},
       {{"rabbitmq_channel_acks_uncommitted", gauge,
         "Acknowledgements in uncommitted transactions"},
        number<&Channel::uncommitted_acks>},
       {{"rabbitmq_consumer_prefetch", gauge, "Prefetch count for each consumer"},
        number<&Channel::prefetch>},
       {{"rabbitmq_channel_prefetch", gauge, "Prefetch count for all consumers of a channel"},
        number<&Channel::global_prefetch>}});
}

// A sum uses the node's total, so that it does not fall when a channel or a queue is removed.
template <typename Row, typename Label>
void add_flow(Page& page, const Metric& metric, const std::vector<Row>& rows, Label label,
              std::pair<Flow, std::uint64_t> flow_and_total) {
  const auto [flow, total] = flow_and_total;
  if (!page.scrape().lists_objects()) return page.add(metric, static_cast<double>(total));
  page.add_rows(metric, rows.size(), [&rows, label, flow](Text& text, std::size_t row) {
    label(text, rows[row]);
    text.sample(static_cast<double>(rows[row].flow[flow]));
  });
}

void add_flows(Page& page, const ClientReadings& clients) {
  const auto channel = [](Text& text, const Channel& one) {
    text.label("channel", one.name).label("vhost", one.vhost);
  };
  const auto exchange = [](Text& text, const ExchangeFlow& one) {
    text.label("vhost", one.vhost).label("exchange", one.name);
  };
  const auto queue = [](Text& text, const QueueFlow& one) {
    text.label("vhost", one.info->vhost).label("queue", one.info->name);
  };
  const Flows totals = clients.totals.sum().flow;
  for (const FlowNames& names : publishes) {
    const std::pair counted(names.flow, totals[names.flow]);
    page.begin_family("channel_exchange_metrics");
    add_flow(page, {names.of_channel, counter, names.help}, clients.channels, channel, counted);
    page.begin_family("exchange_metrics");
    // The exchange is no longer known when a message is confirmed.
    if (names.flow == Flow::confirm && page.scrape().lists_objects()) continue;
    add_flow(page, {names.of_object, counter, names.help}, clients.exchanges, exchange, counted);
  }
  for (const FlowNames& names : deliveries) {
    const std::pair counted(names.flow, totals[names.flow]);
    page.begin_family("channel_queue_metrics");
    add_flow(page, {names.of_channel, counter, names.help}, clients.channels, channel, counted);
    page.begin_family("queue_delivery_metrics");
    add_flow(page, {names.of_object, counter, names.help}, clients.queues, queue, counted);
  }
  const std::pair routed(Flow::publish, totals[Flow::routed]);
  constexpr std::string_view help = "Messages that were routed to a queue";
  page.begin_family("queue_exchange_metrics");
  add_flow(page, {"rabbitmq_queue_exchange_messages_published_total", counter, help},
           clients.queues, queue, routed);
  const auto target = [](Text& text, const QueueFlow& one) {
    text.label("queue_vhost", one.info->vhost).label("queue", one.info->name);
  };
  page.begin_family("channel_queue_exchange_metrics");
  add_flow(page, {"rabbitmq_queue_messages_published_total", counter, help}, clients.queues, target,
           routed);
}

}  // namespace

void add_client_families(Page& page, const Readings& readings) {
  const ClientReadings& clients = readings.clients;
  if (page.begin_totals()) add_totals(page, clients);
  add_churn(page, clients.totals);
  add_logins(page, clients);
  add_connections(page, clients);
  add_channels(page, clients.channels);
  add_flows(page, clients);
}

}  // namespace warren::prometheus
