// The names and declarations of what an exchange link creates at its upstream. They are RabbitMQ's,
// so that a link of either broker can take over the other's queue. Only the claim is Warren's own.
// Pure: any thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "broker/amqp_codec/methods_topology.h"
#include "broker/federation/link_spec.h"
#include "broker/shovel/outcome.h"

namespace warren::federation {

// One end of a link.
struct ExchangeSite {
  std::string cluster, vhost, exchange;
  std::string id{};  // empty for a Warren that reports none; another broker's is its name

  const std::string& id_or_name() const { return id.empty() ? cluster : id; }
};

// The link has one of two exchanges at its upstream, and replaces it with the other.
enum class Letter : char { a = 'A', b = 'B' };

class UpstreamNames {
 public:
  // Fails if a name would be longer than AMQP allows. `known_as` replaces the name of the
  // downstream's cluster in all names.
  static shovel::Outcome<UpstreamNames> of(ExchangeSite upstream, ExchangeSite downstream,
                                           std::string_view known_as = {});

  const ExchangeSite& upstream() const { return upstream_; }
  const ExchangeSite& downstream() const { return downstream_; }
  const std::string& queue() const { return queue_; }
  std::string exchange(Letter letter) const;
  std::string claim() const { return queue_ + " C"; }
  const std::string& known_as() const { return known_as_; }
  // Clusters of one name are known as NAME, NAME~2, NAME~3 and so on.
  shovel::Outcome<UpstreamNames> next() const;
  std::optional<UpstreamNames> previous() const;
  // The upstream compares this label in order to detect cycles. One hop cannot form a cycle.
  const std::string& downstream_label(std::uint32_t max_hops) const {
    return max_hops > 1 ? downstream_.id_or_name() : downstream_.cluster;
  }

  amqp::QueueDeclare queue_declaration(const Upstream& settings) const;
  // Of type x-federation-upstream.
  amqp::ExchangeDeclare exchange_declaration(Letter letter, const Upstream& settings) const;
  // For an upstream without that type.
  amqp::ExchangeDeclare fanout_declaration(Letter letter) const;
  // An exchange that routes nothing. The upstream refuses to declare it for a second cluster.
  amqp::ExchangeDeclare claim_declaration() const;
  // For an upstream that lacks the federated exchange.
  amqp::ExchangeDeclare source_declaration(const Declaration& downstream) const;

 private:
  UpstreamNames(ExchangeSite upstream, ExchangeSite downstream, std::string_view known_as);

  ExchangeSite upstream_, downstream_;
  std::string known_as_, queue_;
};

}  // namespace warren::federation
