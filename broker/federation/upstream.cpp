#include "broker/federation/upstream.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cmath>
#include <cstdint>

#include "broker/amqp_client/uri.h"
#include "broker/base/utf8.h"
#include "broker/federation/pause.h"
#include "broker/json/fields.h"

namespace warren::federation {

namespace {

namespace json = boost::json;
using Invalid = std::optional<std::string>;

enum class KeyType : std::uint8_t { string, number, boolean };

struct UpstreamKey {
  std::string_view name;
  KeyType type = KeyType::string;
  std::string_view choices = "";  // separated by ", "; empty: any value
};

constexpr auto upstream_keys = std::to_array<UpstreamKey>({
    {"exchange"},
    {"queue"},
    {"consumer-tag"},
    {"ha-policy"},  // from RabbitMQ 3, whose files must be importable
    {"prefetch-count", KeyType::number},
    {"reconnect-delay", KeyType::number},
    {"max-hops", KeyType::number},
    {"expires", KeyType::number},
    {"message-ttl", KeyType::number},
    {"trust-user-id", KeyType::boolean},
    {"bind-nowait", KeyType::boolean},
    {"ack-mode", KeyType::string, "no-ack, on-publish, on-confirm"},
    {"resource-cleanup-mode", KeyType::string, "default, never"},
    {"queue-type", KeyType::string, "classic, quorum"},
    {"channel-use-mode", KeyType::string, "multiple, single"},
});

Invalid setting_fault(std::string_view name, const json::value& value) {
  const auto setting = std::ranges::find(upstream_keys, name, &UpstreamKey::name);
  if (setting == upstream_keys.end())
    return fmt::format("\"{}\" is not a setting of federation", name);
  if (setting->type == KeyType::number)
    return value.is_number() ? Invalid() : fmt::format("{} should be a number", name);
  if (setting->type == KeyType::boolean)
    return value.is_bool() ? Invalid() : fmt::format("{} should be true or false", name);
  if (!value.is_string()) return fmt::format("{} should be a string", name);
  const std::string_view given = value.get_string();
  const bool is_choice =
      !given.contains(',') &&
      fmt::format(", {},", setting->choices).contains(fmt::format(", {},", given));
  if (setting->choices.empty() || is_choice) return std::nullopt;
  return fmt::format("{} should be one of {}", name, setting->choices);
}

// The member `required` must be present; the caller checks its value.
Invalid settings_fault(const json::value& value, std::string_view required) {
  if (!value.is_object() || !value.get_object().contains(required))
    return fmt::format("Key \"{}\" not found", required);
  for (const auto& [name, member] : value.get_object())
    if (std::string_view(name) != required)
      if (Invalid fault = setting_fault(name, member)) return fault;
  return std::nullopt;
}

bool is_uri(const json::value& value) {
  const json::string* text = value.if_string();
  return text != nullptr && (text->starts_with("amqp://") || text->starts_with("amqps://"));
}

// A URI may contain a password, so error messages never quote it.
Invalid upstream_fault(const json::value& value) {
  if (Invalid fault = settings_fault(portable(value), "uri")) return fault;
  if (!Pause::is_valid(json_util::member(value, paused_key)))
    return "paused should be true, false or a list of link ids";
  const json::value& uri = value.at("uri");
  if (uri.is_array() ? std::ranges::all_of(uri.get_array(), is_uri) : is_uri(uri))
    return std::nullopt;
  return "uri should be a URI that begins with amqp:// or amqps://, or a list of them";
}

Invalid upstream_set_fault(const json::value& value) {
  if (!value.is_array()) return "an upstream set should be a list";
  for (const json::value& member : value.get_array()) {
    if (Invalid fault = settings_fault(member, "upstream")) return fault;
    if (!member.at("upstream").is_string()) return "upstream should be a string";
  }
  return std::nullopt;
}

json::array uris_of(const json::value& upstream) {
  const json::value& given = json_util::member(upstream, "uri");
  return given.is_array() ? given.get_array() : json::array(1, given);
}

// "amqp://ann:12/34@far" is a valid URI with the host "ann". Its link would show the password as a
// port and a vhost.
bool may_have_unescaped_password(std::string_view uri) {
  uri.remove_prefix(uri.find("//") + 2);
  const std::string_view authority = uri.substr(0, uri.find_first_of("/?"));
  return authority.contains(':') && !authority.contains('@') && uri.contains('@');
}

// Reads the values of keys whose types are valid, and keeps the first error.
class UpstreamReader {
 public:
  explicit UpstreamReader(const json::object& keys) : keys_(keys) {}

  const std::string& error() const { return error_; }

  std::optional<std::string> name(std::string_view key) {
    constexpr std::size_t max_bytes = 255;
    if (!keys_.contains(key)) return std::nullopt;
    std::string given = json_util::text_at(keys_, key);
    if (given.size() <= max_bytes) return given;
    refuse(fmt::format("{} is longer than {} bytes", key, max_bytes));
    return std::nullopt;
  }

  // A value above `most` counts as `most`.
  std::optional<double> number(std::string_view key, double least, double most) {
    if (!keys_.contains(key)) return std::nullopt;
    const auto given = keys_.at(key).to_number<double>();
    if (given >= least) return std::min(given, most);
    refuse(fmt::format("{} must be at least {}", key, least));
    return std::nullopt;
  }

  std::optional<std::int64_t> integer(std::string_view key, double least, double most) {
    const auto given = number(key, least, most);
    if (!given) return std::nullopt;
    if (std::floor(*given) != *given) refuse(fmt::format("{} must be a whole number", key));
    return static_cast<std::int64_t>(*given);
  }

  std::vector<std::string> uris(const json::value& upstream) {
    std::vector<std::string> texts;
    for (const json::value& given : uris_of(upstream)) {
      const auto uri = amqp_client::parse_uri(given.get_string().subview());
      if (!uri)
        refuse("uri: " + uri.error());
      else if (may_have_unescaped_password(given.get_string().subview()))
        refuse("uri: write / and ? in a password as %2F and %3F, and @ after the host as %40");
      else
        texts.emplace_back(given.get_string().subview());
    }
    if (texts.empty()) refuse("uri is an empty list");
    if (needs_administrator(upstream) && !json_util::flag_at(upstream, local_access_key))
      refuse("only an administrator may store a URI with a client certificate or without a host");
    return texts;
  }

 private:
  void refuse(std::string text) {
    if (error_.empty()) error_ = std::move(text);
  }

  const json::object& keys_;
  std::string error_;
};

// Returns the first error.
std::string read_keys(const json::value& value, const json::object& keys, Upstream& upstream) {
  constexpr double max_duration_ms = 315'360'000'000;  // ten years, as for a queue's arguments
  constexpr std::int64_t min_reconnect_delay_ms = 100;
  UpstreamReader in(keys);
  upstream.uris = in.uris(value);
  if (const auto count = in.integer("prefetch-count", 0, UINT16_MAX))
    upstream.prefetch = *count == 0 ? UINT16_MAX : static_cast<std::uint16_t>(*count);
  if (const auto seconds = in.number("reconnect-delay", 0, 1e6))
    upstream.reconnect_delay = std::chrono::milliseconds(
        std::max(min_reconnect_delay_ms, static_cast<std::int64_t>(*seconds * 1000)));
  const std::string ack_mode = json_util::text_at(keys, "ack-mode");
  if (ack_mode == "on-publish") upstream.ack_mode = AckMode::on_publish;
  if (ack_mode == "no-ack") upstream.ack_mode = AckMode::no_ack;
  upstream.trust_user_id = json_util::flag_at(keys, "trust-user-id");
  upstream.exchange = in.name("exchange");
  upstream.max_hops = static_cast<std::uint32_t>(in.integer("max-hops", 1, INT16_MAX).value_or(1));
  upstream.expires_ms = in.integer("expires", 1, max_duration_ms);
  upstream.message_ttl_ms = in.integer("message-ttl", 0, max_duration_ms);
  upstream.queue_type = in.name("queue-type").value_or(upstream.queue_type);
  // A migration pauses an upstream with `never`. No set may then delete what another cluster uses.
  const auto never = [](json_util::ObjectView of) {
    return json_util::text_at(of, "resource-cleanup-mode") == "never";
  };
  upstream.keeps_resources = never(keys) || (upstream.paused && never(value));
  upstream.bind_nowait = json_util::flag_at(keys, "bind-nowait");
  upstream.single_channel = json_util::text_at(keys, "channel-use-mode") == "single";
  upstream.queue = in.name("queue");
  upstream.consumer_tag = in.name("consumer-tag").value_or(upstream.consumer_tag);
  return in.error();
}

}  // namespace

std::optional<std::string> validation_error(std::string_view component, const json::value& value) {
  if (component == upstream_component) return upstream_fault(value);
  return component == upstream_set_component ? upstream_set_fault(value) : std::nullopt;
}

Upstream read_upstream(std::string_view name, const json::value& value,
                       const json::object& overrides) {
  Upstream upstream;
  upstream.consumer_tag = utf8_prefix(fmt::format("federation-link-{}", name), UINT8_MAX);
  upstream.paused = json_util::flag_at(value, paused_key);
  Invalid error = upstream_fault(value);
  if (!error && !overrides.empty()) error = settings_fault(overrides, "upstream");
  if (!error) {
    json::object keys = value.get_object();
    for (const auto& [key, given] : overrides)
      keys[key] = given;
    error = read_keys(value, keys, upstream);
  }
  if (!error->empty())
    upstream.error = fmt::format("upstream '{}' is unusable: {}. Store it again{}", name, *error,
                                 overrides.size() > 1 ? ", or correct its upstream set" : "");
  return upstream;
}

bool needs_administrator(const json::value& value) {
  return std::ranges::any_of(uris_of(value), [](const json::value& given) {
    if (!given.is_string()) return false;
    const auto uri = amqp_client::parse_uri(given.get_string().subview());
    if (!uri) return false;
    return uri->host.empty() ||
           (uri->tls && !(uri->tls->certfile.empty() && uri->tls->keyfile.empty()));
  });
}

bool has_paused_links(const json::value& value) {
  return Pause(value).is_set();
}

json::value portable(json::value value) {
  if (json::object* keys = value.if_object()) {
    keys->erase(paused_key);
    keys->erase(local_access_key);
  }
  return value;
}

}  // namespace warren::federation
