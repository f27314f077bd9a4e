// Upstream: the parsed runtime parameters `federation-upstream` and `federation-upstream-set`.
// Pure: any thread. Source: the keys of RabbitMQ 4.2's federation plugins.
#pragma once

#include <boost/json/object.hpp>
#include <boost/json/value.hpp>
#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace warren::federation {

inline constexpr const char* upstream_component = "federation-upstream";
inline constexpr const char* upstream_set_component = "federation-upstream-set";

// The key of an upstream that keeps its links from connecting. Its value is true for all links;
// pause.h has the other forms. Storing the upstream without the key resumes them.
inline constexpr const char* paused_key = "paused";
// The node adds this key when an administrator stores an upstream that needs_administrator().
// Listings and exports omit it, and a client cannot set it.
inline constexpr const char* local_access_key = "warren-local-access";

// Beside an upstream's `value` in a backup or a request: the exchange links whose upstream queues
// the cluster takes over, as a list of {"exchange", "upstream_exchange", "known_as"}. An item
// without an exchange stands for all of them.
inline constexpr const char* inherited_links_member = "warren_links";

enum class AckMode : std::uint8_t { on_confirm, on_publish, no_ack };

struct Upstream {
  // As written, with passwords. Unless `error` is set, there is at least one, parse_uri() accepts
  // each, and one without a host was stored by an administrator. Certificate files are unchecked.
  std::vector<std::string> uris;
  std::uint16_t prefetch = 1000;                    // never 0
  std::chrono::milliseconds reconnect_delay{5000};  // at least 100 ms
  AckMode ack_mode = AckMode::on_confirm;
  bool trust_user_id = false;

  // For exchange links.
  std::optional<std::string> exchange;
  std::uint32_t max_hops = 1;  // from 1 to 32767
  std::optional<std::int64_t> expires_ms, message_ttl_ms;
  std::string queue_type = "classic";
  bool keeps_resources = false;  // `resource-cleanup-mode` is `never`
  bool bind_nowait = false;
  bool single_channel = false;  // `channel-use-mode` is `single`

  // For queue links.
  std::optional<std::string> queue;
  std::string consumer_tag;  // by default "federation-link-" and the upstream's name

  // In both cases the link is defined and listed, but it neither connects nor deletes anything.
  bool paused = false;
  std::string error;  // why the stored value is unusable, and what to do; has no password

  bool operator==(const Upstream&) const = default;
};

// Why a value must not be stored. Empty for other components. It checks keys and types only, so a
// value that passes may still be unusable.
std::optional<std::string> validation_error(std::string_view component,
                                            const boost::json::value& value);

// Reads a stored value, with the keys of an upstream set's member laid over it. `paused` is set
// only if all links are paused.
Upstream read_upstream(std::string_view name, const boost::json::value& value,
                       const boost::json::object& overrides = {});

// True if one of the upstream's URIs uses the node's own credentials: it has no host, and so names
// this cluster, or it names a client certificate among the node's files.
bool needs_administrator(const boost::json::value& value);

// True if the upstream pauses all or some of its links.
bool has_paused_links(const boost::json::value& value);

// The upstream without the keys that only Warren knows. Storing the result resumes its links.
boost::json::value portable(boost::json::value value);

}  // namespace warren::federation
