#include "broker/protocols/http/web/pages.h"

#include <fmt/format.h>

#include <algorithm>
#include <memory>
#include <set>
#include <string>

#include "broker/config/values.h"
#include "broker/protocols/http/reference.h"
#include "broker/protocols/http/server/body_stream.h"
#include "broker/protocols/http/web/assets.h"
#include "broker/protocols/http/web/oauth_client.h"

namespace warren::http {

namespace {

// The redirect URI of RabbitMQ's UI, which is already registered at its users' providers.
constexpr std::string_view oauth_callback = "/js/oidc-oauth/login-callback.html";
constexpr std::string_view portal_login = "/login";

std::string content_security_policy(const Context& context) {
  const config::Settings& settings = context.settings;
  if (!settings.web.content_security_policy.empty()) return settings.web.content_security_policy;
  // Browsers prefer frame-ancestors to X-Frame-Options.
  std::string policy = fmt::format(
      "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self' data:; font-src "
      "'self'; base-uri 'none'; form-action 'self'; frame-ancestors '{}'; connect-src 'self'",
      config::lower(settings.web.frame_options) == "sameorigin" ? "self" : "none");
  std::set<std::string> origins = oauth_origins(settings);
  if (context.discovered_origins) origins.merge(context.discovered_origins());
  for (const std::string& origin : origins)
    policy += " " + origin;
  return policy;
}

bool accepts_gzip(const Request& request) {
  for (const std::string& coding : config::words(config::lower(request.browser.accept_encoding)))
    if (coding.starts_with("gzip"))
      return !coding.contains("q=") || coding.find_first_of("123456789") != coding.npos;
  return false;
}

// Anyone may request the assets, so a client that does not read must not hold a copy of one.
class AssetStream final : public BodyStream {
 public:
  static constexpr std::size_t copied_bytes = 16u << 10;

  // The response's text has the first piece.
  explicit AssetStream(std::string_view asset) : asset_(asset) {}

  boost::asio::awaitable<std::optional<Piece>> next(inspect::Inspector&) override {
    const std::string_view piece = asset_.substr(sent_, copied_bytes);
    sent_ += piece.size();
    co_return Piece{std::string(piece), sent_ == asset_.size()};
  }
  std::size_t held_bytes() const override { return 0; }
  std::optional<std::uint64_t> content_length() const override { return asset_.size(); }

 private:
  const std::string_view asset_;
  std::size_t sent_ = copied_bytes;
};

void set_asset_body(Response& response, std::string_view asset) {
  response.text = asset.substr(0, AssetStream::copied_bytes);
  if (asset.size() > response.text.size()) response.rest = std::make_shared<AssetStream>(asset);
}

Response asset_response(const Asset& asset, const Request& request, const Context& context) {
  Response response;
  response.headers = {{"Content-Type", std::string(asset.content_type)},
                      {"ETag", fmt::format("W/\"{}\"", asset.digest)},
                      {"Vary", "Accept-Encoding"},
                      {"Allow", "GET, HEAD, OPTIONS"},
                      {"Content-Security-Policy", content_security_policy(context)},
                      {"Referrer-Policy", "same-origin"}};
  if (request.browser.if_none_match.contains(asset.digest)) {
    response.status = 304;
  } else if (accepts_gzip(request)) {
    response.headers.emplace_back("Content-Encoding", "gzip");
    set_asset_body(response, asset.gzipped);
  } else {
    set_asset_body(response, asset.plain);
  }
  return response;
}

// The page exchanges the token for a session, so the cookie is only ever set by its own request.
Response page_with_token(const Asset& page, const std::string& token, const Context& context) {
  Response response = asset_response(page, {}, context);
  std::erase_if(response.headers, [](const auto& header) { return header.first == "ETag"; });
  response.headers.emplace_back("Cache-Control", "no-store");
  response.rest = nullptr;
  response.text = page.plain;
  response.text.insert(std::min(response.text.find("</head>"), response.text.size()),
                       fmt::format("<meta name=\"access-token\" content=\"{}\">", token));
  return response;
}

}  // namespace

[[gnu::weak]] std::span<const Asset> web_assets() {
  return {};
}

Response web_page(const Request& request, std::string_view target, std::string_view prefix,
                  const Context& context) {
  const config::Settings& settings = context.settings;
  std::string_view path = target.substr(0, target.find('?'));
  const std::string_view query = target.substr(path.size());
  // The page's URLs are relative, so a browser needs the slash. A probe needs status 200.
  if (path == prefix && request.browser.accept.contains("text/html"))
    return {.status = 302, .location = fmt::format("{}/{}", prefix, query)};
  if (path == prefix || path.starts_with(std::string(prefix) + "/"))
    path.remove_prefix(prefix.size());
  if (path == oauth_callback) return {.status = 302, .location = fmt::format("../../{}", query)};

  const bool is_login = path == portal_login && accepts_provided_tokens(settings);
  const std::string_view name = path.size() <= 1 || is_login ? "index.html" : path.substr(1);
  const std::span<const Asset> assets = web_assets();
  const auto asset = std::ranges::find(assets, name, &Asset::name);
  if (asset == assets.end() && name != "index.html") return not_found();
  if (asset != assets.end() && name == "index.html")
    if (const std::string token = provided_token(request);
        !token.empty() && accepts_provided_tokens(settings))
      return page_with_token(*asset, token, context);
  if (is_login && request.method == "POST")
    return bad_request("the form needs a JWT in the field access_token");
  if (is_login) return {.status = 302, .location = "./"};
  if (asset == assets.end() || (request.method != "GET" && request.method != "HEAD"))
    return root_page(request.method, prefix);
  return asset_response(*asset, request, context);
}

}  // namespace warren::http
