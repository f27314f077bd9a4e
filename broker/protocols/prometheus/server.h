// The listener that Prometheus scrapes. It asks for no login, as RabbitMQ's does not, so all that a
// client can take is bounded: connections, pages under way, and time. It lives on one reactor, and
// as long as that.
#pragma once

#include <cstdint>
#include <functional>
#include <string>

#include "broker/base/result.h"
#include "broker/protocols/prometheus/readings.h"
#include "broker/protocols/prometheus/scrape.h"
#include "broker/runtime/reactor.h"

namespace warren::prometheus {

// Called on the listener's reactor, and calls `done` there, once or never.
using Source = std::function<void(const Scrape&, std::function<void(Readings)> done)>;

struct ServerOptions {
  std::string host = "127.0.0.1";
  std::uint16_t port = 0;  // 0: any
  std::string path = "/metrics";
  View view = View::aggregated;  // at that path
  // For the readings, and for the client to take each piece: Prometheus's own default.
  Milliseconds patience{10'000};
  Milliseconds page_time{120'000};  // for all of a page
  Milliseconds idle_time{120'000};  // between two scrapes
  bool spare = false;               // see runtime/spare_port.h
};

// Any thread. Returns the port. Error: it cannot be listened on.
Result<std::uint16_t> listen(runtime::Reactor& reactor, ServerOptions options, Source source);

}  // namespace warren::prometheus
