#include "broker/federation/link_record.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json/serialize.hpp>
#include <boost/url/pct_string_view.hpp>
#include <set>
#include <utility>

#include "broker/amqp_client/uri.h"
#include "broker/json/fields.h"
#include "broker/routing/stable_hash.h"

namespace warren::federation {

namespace {

// The vhost of each URI, after its host and port if `with_hosts` is set.
std::set<std::string> addresses_in(const LinkRecord& record, bool with_hosts) {
  std::set<std::string> addresses;
  for (const std::string& text : record.uris)
    if (const auto uri = amqp_client::parse_uri(text))
      addresses.insert(
          (with_hosts ? fmt::format("{}:{}/", uri->host, uri->port_or_default()) : "") +
          uri->vhost.value_or(record.vhost));
  return addresses;
}

bool share_an_address(const LinkRecord& one, const LinkRecord& other, bool with_hosts) {
  const std::set<std::string> own = addresses_in(one, with_hosts);
  return std::ranges::any_of(addresses_in(other, with_hosts),
                             [&](const std::string& address) { return own.contains(address); });
}

// Names need not be UTF-8, which JSON requires.
std::string unescaped_at(const boost::json::value& object, std::string_view name) {
  const std::string text = json_util::text_at(object, name);
  const auto escaped = boost::urls::make_pct_string_view(text);
  return escaped ? escaped->decode() : "";
}

}  // namespace

LinkRecord LinkRecord::of(const LinkSpec& spec, std::string cluster_name) {
  return {.link_key = spec.key(),
          .cluster_name = std::move(cluster_name),
          .vhost = spec.vhost,
          .exchange = spec.name,
          .upstream_name = spec.upstream_name,
          .upstream_exchange = spec.source,
          .uris = spec.upstream.uris,
          .keeps_resources = spec.upstream.keeps_resources};
}

std::optional<LinkRecord> LinkRecord::read(std::string_view text) {
  const boost::json::value given = json_util::parsed(text);
  LinkRecord record{.link_key = json_util::text_at(given, "link"),
                    .cluster_name = unescaped_at(given, "cluster"),
                    .vhost = unescaped_at(given, "vhost"),
                    .exchange = unescaped_at(given, "exchange"),
                    .upstream_name = unescaped_at(given, "upstream"),
                    .upstream_exchange = unescaped_at(given, "upstream_exchange"),
                    .keeps_resources = json_util::flag_at(given, "keeps_resources"),
                    .upstream_cluster = unescaped_at(given, "upstream_cluster"),
                    .queue = unescaped_at(given, "queue"),
                    .unread_queue = unescaped_at(given, "unread_queue"),
                    .cleanup_error = unescaped_at(given, "cleanup_error")};
  for (const boost::json::value& uri : json_util::items_at(given, "uris"))
    if (const auto* string = uri.if_string()) record.uris.emplace_back(*string);
  if (record.link_key.empty() || record.uris.empty()) return std::nullopt;
  return record;
}

std::string LinkRecord::text() const {
  using amqp_client::escaped;
  boost::json::object out{{"link", link_key},
                          {"cluster", escaped(cluster_name)},
                          {"vhost", escaped(vhost)},
                          {"exchange", escaped(exchange)},
                          {"upstream", escaped(upstream_name)},
                          {"upstream_exchange", escaped(upstream_exchange)},
                          {"uris", boost::json::array(uris.begin(), uris.end())},
                          {"keeps_resources", keeps_resources},
                          {"upstream_cluster", escaped(upstream_cluster)},
                          {"queue", escaped(queue)}};
  if (!unread_queue.empty()) out["unread_queue"] = escaped(unread_queue);
  if (!cleanup_error.empty()) out["cleanup_error"] = escaped(cleanup_error);
  return boost::json::serialize(out);
}

std::string LinkRecord::name() const {
  std::uint64_t place = routing::stable_hash(cluster_name);
  for (const std::string& address : addresses_in(*this, true))
    place = routing::stable_hash(address, place);
  return fmt::format("{}{}/{:016x}", prefix, link_key, place);
}

bool LinkRecord::has_same_place(const LinkRecord& other) const {
  return link_key == other.link_key && addresses_in(*this, true) == addresses_in(other, true);
}

bool LinkRecord::names_same_queue(const LinkRecord& other) const {
  return cluster_name == other.cluster_name && vhost == other.vhost && exchange == other.exchange &&
         upstream_exchange == other.upstream_exchange && share_an_address(*this, other, false);
}

bool LinkRecord::shares_queue(const LinkRecord& other) const {
  return names_same_queue(other) && share_an_address(*this, other, true);
}

}  // namespace warren::federation
