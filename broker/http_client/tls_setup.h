// TlsSetup: gives one request's new connection the certificates and the checks of all other
// outgoing connections (tls::make_client_ssl). libcurl's own rules differ: they accept an
// intermediate CA as a root, and have neither a depth nor a server name. Any thread but a
// reactor's, one at a time.
#pragma once

#include <curl/curl.h>

#include <optional>
#include <string>
#include <utility>

#include "broker/tls/context.h"

namespace warren::http_client {

class TlsSetup {
 public:
  // `options` must outlive this object, and this object the transfer.
  TlsSetup(const tls::ClientOptions& options, std::string host)
      : options_(options), host_(std::move(host)) {}

  // False if libcurl was built for another TLS library than OpenSSL.
  [[nodiscard]] bool attach(CURL* easy);
  // Why the options could not be applied.
  const std::optional<std::string>& error() const { return error_; }

 private:
  static CURLcode configure(CURL* easy, void* context, void* self);

  const tls::ClientOptions& options_;
  const std::string host_;
  tls::Ssl model_;  // never connected
  std::optional<std::string> error_;
};

}  // namespace warren::http_client
