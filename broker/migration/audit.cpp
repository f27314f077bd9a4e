#include "broker/migration/audit.h"

#include <algorithm>

namespace warren::migration {

std::uint64_t undelivered_offsets(std::uint64_t length, std::optional<std::uint64_t> first,
                                  const StreamPosition& position) {
  if (!first) return length;
  const std::uint64_t span = position.next - std::min(position.next, *first);
  const std::uint64_t at_the_ends = length - std::min(length, span);
  return at_the_ends + (position.gap_end > *first ? position.gap_size : 0);
}

Outcome<> add_listed_messages(const Api& source, const std::string& vhost,
                              std::vector<Queue>& queues) {
  const Outcome<json::value> rows = source.get(fmt::format(
      "queues/{}?columns=vhost,name,messages&disable_stats=true&enable_queue_totals=true",
      escaped(vhost)));
  if (!rows) return without_value(rows);
  auto named = by_name(*rows);
  for (Queue& queue : queues)
    queue.listed_messages = count_at(named[{vhost, queue.name}], "messages");
  return {};
}

Outcome<StreamScan> StreamAudit::scan(const QueueName& stream) {
  if (ports_.empty() && source_.tls)
    return fault("the plugin rabbitmq_stream is not enabled, or has no TLS listener");
  if (ports_.empty()) return fault("the plugin rabbitmq_stream is not enabled");
  if (const auto known = scans_.find(stream); known != scans_.end()) return known->second;
  Uri broker = source_;
  broker.vhost = stream.first;
  Outcome<StreamScan>& found = scans_[stream];
  for (const std::uint16_t port : ports_) {
    broker.port = port;
    found = scan_stream(broker, stream.second);
    if (found) break;
  }
  if (found) ports_ = {broker.port};
  return found;
}

void StreamAudit::resolve(Discrepancies& discrepancies) {
  std::vector<QueueName> complete;
  for (auto& [name, discrepancy] : discrepancies) {
    if (!discrepancy.copied_to) continue;
    const Outcome<StreamScan> found = scan(name);
    if (!found)
      discrepancy.reason +=
          fmt::format(". The check over the stream protocol failed: {}", found.error());
    else if (found->compressed > 0)
      discrepancy = {
          fmt::format("{} messages are in compressed batches, which RabbitMQ does not deliver "
                      "over AMQP. Copy them with a client of the stream protocol",
                      found->compressed),
          true};
    else if (found->end <= *discrepancy.copied_to)
      complete.push_back(name);
  }
  for (const QueueName& name : complete)
    discrepancies.erase(name);
}

}  // namespace warren::migration
