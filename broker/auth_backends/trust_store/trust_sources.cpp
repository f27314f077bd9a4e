#include "broker/auth_backends/trust_store/trust_sources.h"

#include <algorithm>
#include <boost/json/serialize.hpp>
#include <filesystem>
#include <utility>

#include "broker/auth_backends/backend_tls.h"
#include "broker/json/fields.h"
#include "broker/tls/pem.h"

namespace warren::auth_backends {

namespace {

Result<void> add_trusted_text(tls::TrustedCertificates& all, const std::string& name,
                              const Result<std::string>& pem) {
  return pem ? tls::add_trusted(all, name, *pem) : std::unexpected(pem.error());
}

}  // namespace

Result<TrustListing> read_trust_directory(const std::string& directory) {
  TrustListing listing;
  std::error_code error, ignored;
  for (std::filesystem::directory_iterator entry(directory, error), end; !error && entry != end;
       entry.increment(error)) {
    if (entry->is_directory(ignored)) continue;  // Kubernetes mounts a volume with some
    const std::string path = entry->path();
    if (auto added = add_trusted_text(listing.certificates, path, tls::read_pem_file(path)); !added)
      listing.skipped.push_back(path + ": " + added.error().text);
  }
  if (error == std::errc::no_such_file_or_directory)
    listing.skipped.push_back(directory + ": " + error.message());
  else if (error)
    return outage("{}: {}", directory, error.message());
  std::ranges::sort(listing.skipped);
  return listing;
}

Result<TrustServer> TrustServer::make(const config::TrustStoreSettings& settings) {
  if (auto usable = check_backend_tls("trust_store.ssl_options", settings.tls); !usable)
    return std::unexpected(usable.error());
  const Result<WebEndpoint> endpoint = WebEndpoint::parse(settings.url, settings.tls);
  if (!endpoint) return refusal("trust_store.url: {}", endpoint.error().text);
  if (!endpoint->is_protected())
    return refusal(
        "trust_store.url: certificates cannot be downloaded safely over plain HTTP: use an https "
        "URL");
  return TrustServer(settings);
}

Result<std::string> TrustServer::download(const std::string& url, Deadline deadline) const {
  const Result<WebEndpoint> endpoint = WebEndpoint::parse(url, settings_.tls);
  if (!endpoint) return std::unexpected(endpoint.error());
  Result<WebDocument> document =
      endpoint->download({}, std::min(deadline, Deadline::clock::now() + settings_.timeout));
  if (!document) return std::unexpected(document.error());
  return std::move(document->body);
}

Result<TrustListing> TrustServer::read(Deadline deadline) {
  const Result<std::string> body = download(settings_.url, deadline);
  if (!body) return std::unexpected(body.error());
  const boost::json::value list = json_util::parsed(*body);
  if (!json_util::member(list, "certificates").is_array())
    return outage("the answer of trust_store.url has no list 'certificates'");
  TrustListing listing;
  decltype(known_) current;
  for (const boost::json::value& entry : json_util::items_at(list, "certificates")) {
    const std::string path = json_util::text_at(entry, "path");
    const std::string key = boost::json::serialize(json_util::member(entry, "id")) + " " + path;
    tls::TrustedCertificates one;
    if (known_.contains(key)) {
      one = known_.at(key);
    } else if (auto added =
                   add_trusted_text(one, path, download(url_below(settings_.url, path), deadline));
               !added) {
      listing.skipped.push_back(path + ": " + added.error().text);
      continue;
    }
    listing.certificates.insert(one.begin(), one.end());
    current.emplace(key, std::move(one));
  }
  known_ = std::move(current);
  return listing;
}

}  // namespace warren::auth_backends
