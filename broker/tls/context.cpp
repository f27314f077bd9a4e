#include "broker/tls/context.h"

#include <openssl/ssl.h>

#include <algorithm>
#include <chrono>
#include <deque>
#include <vector>

#include "broker/base/check.h"
#include "broker/config/values.h"
#include "broker/runtime/system_clock.h"
#include "broker/tls/algorithms.h"
#include "broker/tls/pem.h"

namespace warren::tls {

namespace {

using SslContext = std::shared_ptr<SSL_CTX>;

// Each context has its own ticket key. Replacing it limits what a stolen key decrypts, and for how
// long a client can avoid the verification of its chain.
constexpr std::chrono::hours ticket_key_lifetime{1};
constexpr std::size_t max_cached_contexts = 32;
// The names help a client to choose its certificate, but Java refuses a message above 32 KiB.
constexpr std::size_t max_announced_authorities = 64;
// OpenSSL takes the memory for a chain as soon as a client announces its size.
constexpr long max_client_chain_bytes = 48 << 10;

// A Material's text has been validated, so parsing it cannot fail.
template <typename T>
T validated(Result<T> parsed) {
  CHECK(parsed.has_value(), "{}", parsed.error().text);
  return *std::move(parsed);
}

struct KeyPair {
  explicit KeyPair(const Material& material)
      : chain(validated(parse_certificates(material.chain_pem))),
        key(validated(parse_key(material.key_pem, ""))) {
    for (std::size_t i = 1; i < chain.size(); ++i)
      sk_X509_push(issuers.get(), chain[i].get());
  }

  std::vector<Handle<X509>> chain;
  Handle<EVP_PKEY> key;
  Handle<STACK_OF(X509)> issuers{sk_X509_new_null()};
};
using NamedPairs = std::map<std::string, KeyPair>;

Result<SslContext> make_context(const Material& material) {
  SslContext context(SSL_CTX_new(TLS_method()), SSL_CTX_free);
  SSL_CTX* raw = context.get();
  if (raw == nullptr) return fail(ReplyCode::internal_error, "OpenSSL: " + take_error());
  SSL_CTX_set_security_level(raw, std::max(2, SSL_CTX_get_security_level(raw)));
  SSL_CTX_set_min_proto_version(raw, TLS1_2_VERSION);
  SSL_CTX_set_options(raw, SSL_OP_NO_RENEGOTIATION | SSL_OP_NO_COMPRESSION);
  SSL_CTX_set_mode(raw, SSL_MODE_RELEASE_BUFFERS | SSL_MODE_NO_AUTO_CHAIN);
  SSL_CTX_set_read_ahead(raw, 1);
  SSL_CTX_set_session_cache_mode(raw, SSL_SESS_CACHE_OFF);
  for (const Handle<X509>& authority : validated(parse_certificates(material.authorities_pem))) {
    X509_STORE_add_cert(SSL_CTX_get_cert_store(raw), authority.get());
    if (material.authorities.size() <= max_announced_authorities)
      SSL_CTX_add_client_CA(raw, authority.get());
  }
  for (const Handle<X509_CRL>& list : validated(parse_crls(material.crls_pem)))
    X509_STORE_add_crl(SSL_CTX_get_cert_store(raw), list.get());
  if (material.chain.empty()) return context;
  const KeyPair own(material);
  if (SSL_CTX_use_cert_and_key(raw, own.chain[0].get(), own.key.get(), own.issuers.get(), 1) != 1)
    return fail(ReplyCode::internal_error, material.chain[0].file + ": " + take_error());
  // As in RabbitMQ, the intermediate certificates may be in cacertfile.
  if (own.chain.size() == 1)
    SSL_CTX_build_cert_chain(raw, SSL_BUILD_CHAIN_FLAG_NO_ROOT | SSL_BUILD_CHAIN_FLAG_IGNORE_ERROR);
  ERR_clear_error();
  return context;
}

// The errors in a client's chain that do not end the handshake.
struct ClientExceptions {
  bool allows_missing_crl = false;
  std::shared_ptr<const TrustedCertificates> trusted;  // may be null
};

bool is_unknown_issuer(int error) {
  return error == X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT ||
         error == X509_V_ERR_DEPTH_ZERO_SELF_SIGNED_CERT ||
         error == X509_V_ERR_SELF_SIGNED_CERT_IN_CHAIN ||
         error == X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY ||
         error == X509_V_ERR_UNABLE_TO_VERIFY_LEAF_SIGNATURE;
}

// OpenSSL continues after such an error, so dates, purposes and revocations are still checked.
int apply_client_exceptions(int verified, X509_STORE_CTX* check) {
  if (verified == 1) return 1;
  const auto* ssl = static_cast<const SSL*>(
      X509_STORE_CTX_get_ex_data(check, SSL_get_ex_data_X509_STORE_CTX_idx()));
  const auto& exceptions =
      *static_cast<const ClientExceptions*>(SSL_CTX_get_app_data(SSL_get_SSL_CTX(ssl)));
  const int error = X509_STORE_CTX_get_error(check);
  const bool lacks_crl =
      error == X509_V_ERR_UNABLE_TO_GET_CRL || error == X509_V_ERR_CRL_HAS_EXPIRED;
  const bool is_listed = is_unknown_issuer(error) && exceptions.trusted &&
                         is_trusted(*exceptions.trusted, *X509_STORE_CTX_get0_cert(check));
  if (!is_listed && !(lacks_crl && exceptions.allows_missing_crl)) return 0;
  X509_STORE_CTX_set_error(check, X509_V_OK);
  return 1;
}

void set_client_verification(SSL_CTX* context, const config::TlsOptions& options) {
  if (!options.verifies_peer()) return;
  const int required = options.fail_if_no_peer_cert ? SSL_VERIFY_FAIL_IF_NO_PEER_CERT : 0;
  SSL_CTX_set_verify(context, SSL_VERIFY_PEER | required, apply_client_exceptions);
  SSL_CTX_set_max_cert_list(context, max_client_chain_bytes);
  SSL_CTX_set_verify_depth(context, static_cast<int>(options.depth));
  if (options.crl_check == "false") return;
  const unsigned long whole_chain = options.crl_check == "peer" ? 0 : X509_V_FLAG_CRL_CHECK_ALL;
  X509_VERIFY_PARAM_set_flags(SSL_CTX_get0_param(context), X509_V_FLAG_CRL_CHECK | whole_chain);
}

// OpenSSL would resume a session whose client certificate has expired in the meantime.
SSL_TICKET_RETURN check_ticket(SSL*, SSL_SESSION* session, const unsigned char*, std::size_t,
                               SSL_TICKET_STATUS status, void*) {
  if (status != SSL_TICKET_SUCCESS && status != SSL_TICKET_SUCCESS_RENEW)
    return SSL_TICKET_RETURN_IGNORE_RENEW;
  const X509* peer = SSL_SESSION_get0_peer(session);
  if (peer != nullptr && X509_cmp_current_time(X509_get0_notAfter(peer)) <= 0)
    return SSL_TICKET_RETURN_IGNORE_RENEW;
  return status == SSL_TICKET_SUCCESS ? SSL_TICKET_RETURN_USE : SSL_TICKET_RETURN_USE_RENEW;
}

// In NIO mode, RabbitMQ's Java client takes a TLS 1.3 ticket for a damaged frame. Java's TLS is
// recognised by an extension that few other libraries send.
int withhold_ticket_from_java(SSL* ssl, int*, void*) {
  const unsigned char* data = nullptr;
  std::size_t size = 0;
  if (SSL_client_hello_get0_ext(ssl, TLSEXT_TYPE_signature_algorithms_cert, &data, &size) == 1)
    SSL_set_num_tickets(ssl, 0);
  return SSL_CLIENT_HELLO_SUCCESS;
}

void set_resumption(SSL_CTX* context, const config::TlsOptions& options) {
  constexpr unsigned char id[] = "warren";
  SSL_CTX_set_session_id_context(context, id, sizeof id);
  SSL_CTX_set_session_ticket_cb(context, nullptr, check_ticket, nullptr);
  SSL_CTX_set_num_tickets(context, options.reuse_sessions ? 1 : 0);
  if (!options.tickets_for_java)
    SSL_CTX_set_client_hello_cb(context, withhold_ticket_from_java, nullptr);
  if (!options.reuse_sessions) SSL_CTX_set_options(context, SSL_OP_NO_TICKET);
}

int select_certificate(SSL* ssl, void* argument) {
  const auto& pairs = *static_cast<const NamedPairs*>(argument);
  const char* requested = SSL_get_servername(ssl, TLSEXT_NAMETYPE_host_name);
  if (requested == nullptr) return 1;
  const std::string name = config::lower(requested);
  auto found = pairs.find(name);
  if (found == pairs.end() && name.contains('.'))
    found = pairs.find("*" + name.substr(name.find('.')));
  if (found == pairs.end()) return 1;
  const KeyPair& pair = found->second;
  SSL_certs_clear(ssl);
  return SSL_use_cert_and_key(ssl, pair.chain[0].get(), pair.key.get(), pair.issuers.get(), 1);
}

// The system's CAs take a megabyte and tens of milliseconds to load, so connections share them.
Result<SslContext> cached_client_context(const Files& files) {
  struct Cached {
    Files files;
    std::string stamp;
    SslContext context;
  };
  struct Cache {
    std::mutex mutex;
    std::deque<Cached> entries;
  };
  static Cache& cache = *new Cache;  // never destroyed, because threads may use it during exit
  std::string stamp = stamp_of(files);
  if (files.cacertfile.empty()) stamp += stamp_of({.cacertfile = X509_get_default_cert_file()});
  const std::lock_guard lock(cache.mutex);
  for (const Cached& entry : cache.entries)
    if (entry.files == files && entry.stamp == stamp) return entry.context;
  const Result<Material> material = read_material(files);
  if (!material) return std::unexpected(material.error());
  Result<SslContext> context = make_context(*material);
  if (!context) return context;
  if (files.cacertfile.empty()) SSL_CTX_set_default_verify_paths(context->get());
  if (cache.entries.size() == max_cached_contexts) cache.entries.pop_front();
  cache.entries.push_back({files, stamp, *context});
  return context;
}

bool is_ip_address(const std::string& name) {
  ASN1_OCTET_STRING* address = a2i_IPADDRESS(name.c_str());
  const bool parsed = address != nullptr;
  ASN1_OCTET_STRING_free(address);
  return parsed;
}

// To OpenSSL an empty name means any host, and a leading dot any subdomain.
bool set_server_name(SSL* ssl, std::string name, bool verify) {
  if (name.ends_with('.')) name.pop_back();
  if (name.empty() || name.starts_with('.') || name.contains('\0')) return false;
  if (is_ip_address(name))
    return !verify || X509_VERIFY_PARAM_set1_ip_asc(SSL_get0_param(ssl), name.c_str()) == 1;
  SSL_set_hostflags(ssl, X509_CHECK_FLAG_NO_PARTIAL_WILDCARDS);
  return SSL_set_tlsext_host_name(ssl, name.data()) == 1 &&
         (!verify || SSL_set1_host(ssl, name.c_str()) == 1);
}

}  // namespace

Result<Ssl> make_client_ssl(const ClientOptions& options, const std::string& host) {
  const Result<SslContext> context = cached_client_context(
      {options.certfile, options.keyfile, options.password, options.cacertfile});
  if (!context) return std::unexpected(context.error());
  Ssl ssl(SSL_new(context->get()), SSL_free);
  if (!ssl) return fail(ReplyCode::internal_error, "OpenSSL: " + take_error());
  SSL_set_connect_state(ssl.get());
  SSL_set_verify(ssl.get(), options.verify_peer ? SSL_VERIFY_PEER : SSL_VERIFY_NONE, nullptr);
  SSL_set_verify_depth(ssl.get(), options.depth);
  if (!options.allow_tls12) SSL_set_min_proto_version(ssl.get(), TLS1_3_VERSION);
  if (!options.allow_tls13) SSL_set_max_proto_version(ssl.get(), TLS1_2_VERSION);
  const std::string& name = options.server_name.empty() ? host : options.server_name;
  if (!set_server_name(ssl.get(), name, options.verify_host_name))
    return fail(ReplyCode::internal_error, "'" + name + "' is not a valid server name");
  return ssl;
}

struct ServerContext::Generation {
  SslContext context;
  ClientExceptions exceptions;
  NamedPairs pairs;
  BootTime created = runtime::boot_now();
};

Result<void> ServerContext::load(const std::string& server_name, const Material& material) {
  const std::lock_guard lock(mutex_);
  Materials materials = materials_;
  materials[server_name] = material;
  return rebuild(std::move(materials), current_ ? current_->exceptions.trusted : nullptr);
}

Result<void> ServerContext::trust(std::shared_ptr<const TrustedCertificates> certificates) {
  const std::lock_guard lock(mutex_);
  return rebuild(materials_, std::move(certificates));
}

Result<void> ServerContext::rebuild(Materials materials,
                                    std::shared_ptr<const TrustedCertificates> trusted) {
  const Result<SslContext> context = make_context(materials.at(""));
  if (!context) return std::unexpected(context.error());
  if (auto set = set_algorithms(**context, options_); !set) return set;
  set_client_verification(context->get(), options_);
  set_resumption(context->get(), options_);
  current_ = std::make_shared<Generation>(
      Generation{*context, {options_.crl_check == "best_effort", std::move(trusted)}});
  SSL_CTX_set_app_data(context->get(), &current_->exceptions);
  for (const auto& [name, material] : materials)
    if (!name.empty()) current_->pairs.emplace(name, material);
  SSL_CTX_set_cert_cb(context->get(), select_certificate, &current_->pairs);
  materials_ = std::move(materials);
  return {};
}

Result<Ssl> ServerContext::make_ssl() {
  const std::lock_guard lock(mutex_);
  if (runtime::boot_now() - current_->created > ticket_key_lifetime)
    if (const auto built = rebuild(materials_, current_->exceptions.trusted); !built)
      return std::unexpected(built.error());
  // The deleter keeps the arguments of the callbacks alive.
  Ssl ssl(SSL_new(current_->context.get()), [generation = current_](SSL* own) { SSL_free(own); });
  if (!ssl) return fail(ReplyCode::internal_error, "OpenSSL: " + take_error());
  SSL_set_accept_state(ssl.get());
  return ssl;
}

}  // namespace warren::tls
