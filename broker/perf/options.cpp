#include "broker/perf/options.h"

#include <fmt/format.h>

namespace warren::perf {

std::expected<Uri, std::string> parse_uri(std::string_view text) {
  return amqp_client::parse_lenient_uri(
      text, {"localhost", amqp_client::default_port, {"guest", "guest"}, "/"});
}

std::string Options::queue_name(std::uint32_t index) const {
  return queues == 1 ? queue : fmt::format("{}-{}", queue, index % queues);
}

Uri Options::client_uri(std::size_t index) const {
  Uri uri = uris[index % uris.size()];
  if (protocol == Protocol::mqtt) uri.port = uri.tls ? 8883 : 1883;
  if (protocol == Protocol::stomp) uri.port = uri.tls ? 61614 : 61613;
  if (protocol == Protocol::stream) uri.port = uri.tls ? 5551 : 5552;
  if (!ports.empty()) uri.port = ports[index % ports.size()];
  return uri;
}

}  // namespace warren::perf
