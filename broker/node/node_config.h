// Derives the configuration of each part of a node from its settings. Any thread.
#pragma once

#include <cstddef>
#include <memory>
#include <optional>

#include "broker/config/settings.h"
#include "broker/net/listener.h"
#include "broker/protocols/amqp091/settings.h"
#include "broker/protocols/amqp10/settings.h"
#include "broker/service/backend/backend.h"

namespace warren {

// A small machine or container has less memory than the default allows. Limits given as fractions
// of the memory are converted to bytes.
config::Settings with_memory_limit(config::Settings settings);

std::size_t reactor_count(const config::Settings& settings);
cluster::MemberConfig member_config(const config::Settings& settings, DiskId disk);
cluster::LaneConfig lane_config(const config::Settings& settings);
amqp091::Settings front_end_settings(const config::Settings& settings);
amqp10::Settings amqp10_settings(const config::Settings& settings);
std::vector<config::IpNetwork> trusted_proxies(const config::Settings& settings);

// Call these three just before the listeners are opened. They reclaim the ports
// (runtime/spare_port.h), and check which are available on [::1].
void add_tcp_endpoints(const std::map<std::string, config::Endpoint>& listeners,
                       const std::shared_ptr<tls::ServerContext>& tls,
                       std::vector<net::Endpoint>& out);
net::ListenerOptions amqp_listener_options(const config::Settings& settings,
                                           const std::shared_ptr<tls::ServerContext>& tls);
// Empty if `tls` is null.
std::optional<net::Endpoint> https_endpoint(const config::Endpoint& at,
                                            const std::shared_ptr<tls::ServerContext>& tls);

}  // namespace warren
