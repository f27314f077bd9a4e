// The names and declarations of what an exchange link creates at its upstream. They are RabbitMQ's,
// so that a link of either broker can take over the other's queue. Pure: any thread.
#pragma once

#include <string>

#include "broker/amqp_codec/methods_topology.h"
#include "broker/federation/link_spec.h"
#include "broker/shovel/outcome.h"

namespace warren::federation {

// One end of a link.
struct ExchangeSite {
  std::string cluster, vhost, exchange;
};

// The link has one of two exchanges at its upstream, and replaces it with the other.
enum class Letter : char { a = 'A', b = 'B' };

class UpstreamNames {
 public:
  // Fails if a name would be longer than AMQP allows.
  static shovel::Outcome<UpstreamNames> of(ExchangeSite upstream, ExchangeSite downstream);

  const ExchangeSite& upstream() const { return upstream_; }
  const ExchangeSite& downstream() const { return downstream_; }
  const std::string& queue() const { return queue_; }
  std::string exchange(Letter letter) const;

  amqp::QueueDeclare queue_declaration(const Upstream& settings) const;
  // Of type x-federation-upstream.
  amqp::ExchangeDeclare exchange_declaration(Letter letter, const Upstream& settings) const;
  // For an upstream without that type.
  amqp::ExchangeDeclare fanout_declaration(Letter letter) const;
  // For an upstream that lacks the federated exchange.
  amqp::ExchangeDeclare source_declaration(const Declaration& downstream) const;

 private:
  UpstreamNames(ExchangeSite upstream, ExchangeSite downstream);

  ExchangeSite upstream_, downstream_;
  std::string queue_;
};

}  // namespace warren::federation
