#include "broker/migration/handover/uri_target.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "broker/amqp_client/amqp10_handshake.h"
#include "broker/shovel/certificate_files.h"

namespace warren::migration {

namespace {

bool is_loopback_host(const std::string& host) {
  return host == "localhost" || host == "::1" || host.starts_with("127.");
}

// Whether the broker would connect to itself.
bool names_broker(const HandoverSide& side, const Uri& uri) {
  const json::array& listeners = items_of(member(side.inventory.overview, "listeners"));
  const bool is_loopback = is_loopback_host(uri.host);
  const bool has_same_port = uri.port_or_default() == side.address.port_or_default();
  // A RabbitMQ without statistics lists no listeners.
  if (uri.host.empty() ||
      (has_same_port && (is_loopback ? listeners.empty() : uri.host == side.address.host)))
    return true;
  return std::ranges::any_of(listeners, [&](const json::value& listener) {
    const std::string ip = text_at(listener, "ip_address");
    const bool accepts_loopback =
        ip == "::" || ip == "0.0.0.0" || (uri.host == "localhost" && is_loopback_host(ip));
    return count_at(listener, "port") == std::uint64_t{uri.port_or_default()} &&
           (uri.host == ip ||
            (is_loopback ? accepts_loopback : text_at(listener, "node").ends_with("@" + uri.host)));
  });
}

std::string certificate_obstacle(const HandoverSide& destination, const Uri& uri) {
  if (destination.inventory.is_rabbitmq() || shovel::with_files_in("", uri)) return "";
  const Outcome<json::value> settings = destination.api.get("warren/node/settings");
  if (!settings) return "";  // the attempt to start will show it
  const auto usable =
      shovel::with_files_in(text_at(*settings, "warren.shovel_certificates_dir"), uri);
  return usable ? "" : "the destination cannot use " + usable.error();
}

UriTarget target_of_uri(const HandoverContext& context, const Uri& uri,
                        const std::string& default_vhost) {
  using amqp_client::vhost_prefix;
  UriTarget target{.vhost = uri.hostname.starts_with(vhost_prefix)
                                ? uri.hostname.substr(vhost_prefix.size())
                                : uri.vhost.value_or(default_vhost),
                   .has_host = !uri.host.empty(),
                   .is_at_source = names_broker(context.source, uri)};
  const bool is_migrated =
      context.vhosts.contains(target.vhost) || context.cut_over.contains(target.vhost);
  target.moves = target.is_at_source && is_migrated;
  if (target.moves) {
    const auto& [user, password] = uri.account;
    const std::string login = escaped(user) + (password.empty() ? "" : ":" + escaped(password));
    if (target.has_host)
      target.successor =
          fmt::format("amqp://{}/{}", user.empty() ? "" : login + "@", escaped(target.vhost));
  } else if (target.is_at_source && names_broker(context.destination, uri)) {
    target.obstacle =
        fmt::format("it uses the source's vhost '{}'. Migrate that too, and run the command again",
                    target.vhost);
  } else if (is_migrated && names_broker(context.destination, uri)) {
    target.obstacle =
        "it connects to the destination, where it could send messages in a circle. Delete it when "
        "the clients have switched";
  } else {
    target.obstacle = certificate_obstacle(context.destination, uri);
  }
  return target;
}

}  // namespace

UriTarget UriTarget::of(const HandoverContext& context, const json::value& uris,
                        const std::string& default_vhost) {
  std::optional<UriTarget> all;
  for (const json::value& text : uris.is_array() ? uris.get_array() : json::array(1, uris)) {
    const auto uri = amqp_client::parse_uri(text.is_string() ? text.get_string().c_str() : "");
    if (!uri) continue;  // the validation of the whole value reports it
    const UriTarget one = target_of_uri(context, *uri, default_vhost);
    if (!all) all = one;
    if (all->obstacle.empty()) all->obstacle = one.obstacle;
    if (all->successor.is_null()) all->successor = one.successor;
    const bool is_same = one.is_at_source == all->is_at_source && one.vhost == all->vhost;
    if (!is_same && (one.moves || all->moves))
      all->obstacle = "only some of its URIs name a migrated vhost. Move it yourself";
    all->is_at_source &= is_same;
    all->has_host |= one.has_host;
    all->moves |= one.moves;
  }
  UriTarget target = std::move(all).value_or(UriTarget());
  if (target.successor.is_null()) target.successor = uris;
  return target;
}

}  // namespace warren::migration
