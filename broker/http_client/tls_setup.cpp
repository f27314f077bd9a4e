#include "broker/http_client/tls_setup.h"

#include <openssl/ssl.h>

#include "broker/tls/handles.h"

namespace warren::http_client {

namespace {

// libcurl sets the URL's host as the server name after configure(). This replaces it before the
// first message. The connection outlives the model, so the pointer is used only once.
void send_server_name(const SSL* ssl, int event, int) {
  SSL_CTX* context = SSL_get_SSL_CTX(ssl);
  const auto* model = static_cast<const SSL*>(SSL_CTX_get_app_data(context));
  if (event != SSL_CB_HANDSHAKE_START || model == nullptr) return;
  SSL_CTX_set_app_data(context, nullptr);
  const char* name = SSL_get_servername(model, TLSEXT_NAMETYPE_host_name);
  SSL_set_tlsext_host_name(const_cast<SSL*>(ssl), name);
}

bool copy_own_certificate(SSL* model, SSL_CTX* context) {
  X509* certificate = SSL_get_certificate(model);
  if (certificate == nullptr) return true;
  STACK_OF(X509)* issuers = nullptr;
  SSL_get0_chain_certs(model, &issuers);
  return SSL_CTX_use_cert_and_key(context, certificate, SSL_get_privatekey(model), issuers, 1) == 1;
}

bool copy_settings(SSL* model, SSL_CTX* context) {
  SSL_CTX_set_security_level(context, SSL_get_security_level(model));
  // Many servers omit close_notify. libcurl detects truncation by the length of the body.
  SSL_CTX_set_options(context, SSL_get_options(model) | SSL_OP_IGNORE_UNEXPECTED_EOF);
  SSL_CTX_set_verify(context, SSL_get_verify_mode(model), nullptr);
  SSL_CTX_set_keylog_callback(context, nullptr);  // libcurl would obey SSLKEYLOGFILE
  SSL_CTX_set_app_data(context, model);
  SSL_CTX_set_info_callback(context, send_server_name);
  // As a store for verification only, because libcurl changes the flags of the context's own store.
  X509_STORE* authorities = SSL_CTX_get_cert_store(SSL_get_SSL_CTX(model));
  return SSL_CTX_set1_verify_cert_store(context, authorities) == 1 &&
         SSL_CTX_set1_param(context, SSL_get0_param(model)) == 1 &&  // the name and the depth
         SSL_CTX_set_min_proto_version(context, SSL_get_min_proto_version(model)) == 1 &&
         SSL_CTX_set_max_proto_version(context, SSL_get_max_proto_version(model)) == 1 &&
         copy_own_certificate(model, context);
}

}  // namespace

bool TlsSetup::attach(CURL* easy) {
  const char* const none = nullptr;
  curl_easy_setopt(easy, CURLOPT_CAINFO, none);
  curl_easy_setopt(easy, CURLOPT_CAPATH, none);
  curl_easy_setopt(easy, CURLOPT_SSL_VERIFYPEER, options_.verify_peer ? 1L : 0L);
  curl_easy_setopt(easy, CURLOPT_SSL_VERIFYHOST, 0L);  // OpenSSL checks the name with the chain
  curl_easy_setopt(easy, CURLOPT_SSL_SESSIONID_CACHE, 0L);  // resuming would skip both checks
  curl_easy_setopt(easy, CURLOPT_SSL_CTX_DATA, this);
  return curl_easy_setopt(easy, CURLOPT_SSL_CTX_FUNCTION, &TlsSetup::configure) == CURLE_OK;
}

CURLcode TlsSetup::configure(CURL*, void* context, void* self) {
  TlsSetup& setup = *static_cast<TlsSetup*>(self);
  if (!setup.model_) {
    Result<tls::Ssl> made = tls::make_client_ssl(setup.options_, setup.host_);
    if (!made) {
      setup.error_ = made.error().text;
      return CURLE_SSL_CERTPROBLEM;
    }
    setup.model_ = *std::move(made);
  }
  if (copy_settings(setup.model_.get(), static_cast<SSL_CTX*>(context))) return CURLE_OK;
  setup.error_ = "OpenSSL: " + tls::take_error();
  return CURLE_SSL_CERTPROBLEM;
}

}  // namespace warren::http_client
