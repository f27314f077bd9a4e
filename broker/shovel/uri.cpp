#include "broker/shovel/uri.h"

#include <boost/url/encode.hpp>
#include <boost/url/parse.hpp>
#include <boost/url/rfc/unreserved_chars.hpp>

namespace warren::shovel {

std::string Uri::shown() const {
  return fmt::format("amqp://{}{}{}", host.contains(':') ? "[" + host + "]" : host,
                     port == 0 ? "" : fmt::format(":{}", port), vhost ? "/" + escaped(*vhost) : "");
}

Outcome<Uri> parse_uri(std::string_view text, std::string_view scheme) {
  if (text.starts_with(fmt::format("{}s://", scheme)))
    return fault("{0}s:// needs TLS, which Warren does not have: use {0}://, or a tunnel", scheme);
  const auto url = boost::urls::parse_uri(text);
  if (!url || std::string_view(url->scheme()) != scheme || !url->has_authority() ||
      url->has_fragment())
    return fault("not of the form {}://user:password@host:port (write @ as %40, / as %2F)", scheme);
  const std::string_view port = url->port();
  if (!port.empty() && (url->port_number() == 0 || port != fmt::to_string(url->port_number())))
    return fault("the port is not between 1 and 65535");
  Uri uri{url->host_address(), url->port_number(), {url->user(), url->password()}, std::nullopt};
  const std::string path = url->path();
  if (path.size() > 256) return fault("the vhost is longer than 255 octets");
  if (path.size() > 1) uri.vhost = path.substr(1);
  return uri;
}

std::string escaped(std::string_view name) {
  return boost::urls::encode(name, boost::urls::unreserved_chars);
}

}  // namespace warren::shovel
