#include "broker/tls/authority.h"

#include <arpa/inet.h>
#include <fmt/format.h>
#include <openssl/pem.h>
#include <openssl/rand.h>

#include <algorithm>
#include <cctype>
#include <string_view>
#include <utility>

#include "broker/base/check.h"
#include "broker/tls/pem.h"

namespace warren::tls {

namespace {

// The clocks of the machines that use a new certificate may be behind.
constexpr long backdate_s = 3600;
constexpr std::size_t max_host_length = 253;

bool is_ip_literal(const std::string& host) {
  in6_addr bytes{};
  return ::inet_pton(host.contains(':') ? AF_INET6 : AF_INET, host.c_str(), &bytes) == 1;
}

std::uint64_t random_serial() {
  std::uint64_t serial = 0;
  CHECK(RAND_bytes(reinterpret_cast<unsigned char*>(&serial), sizeof serial) == 1,
        "OpenSSL cannot generate random numbers");
  return serial | 1;
}

// The values are in the syntax of x509v3_config(5).
std::vector<std::pair<int, std::string>> extensions_for(const CertificateRequest& request) {
  if (request.purpose == Purpose::authority)
    return {{NID_subject_key_identifier, "hash"},
            {NID_basic_constraints, "critical,CA:TRUE,pathlen:0"},
            {NID_key_usage, "critical,keyCertSign,cRLSign"}};
  const char* one_role = request.purpose == Purpose::server ? "serverAuth" : "clientAuth";
  std::vector<std::pair<int, std::string>> extensions{
      {NID_subject_key_identifier, "hash"},
      {NID_authority_key_identifier, "keyid"},
      {NID_basic_constraints, "critical,CA:FALSE"},
      {NID_key_usage, "critical,digitalSignature"},
      {NID_ext_key_usage, request.purpose == Purpose::node ? "serverAuth,clientAuth" : one_role}};
  std::string names;
  for (const std::string& host : request.hosts)
    names += (is_ip_literal(host) ? ",IP:" : ",DNS:") + host;
  if (!names.empty()) extensions.emplace_back(NID_subject_alt_name, names.substr(1));
  return extensions;
}

bool add_extensions(X509* certificate, X509* issuer, const CertificateRequest& request) {
  X509V3_CTX context{};
  X509V3_set_ctx(&context, issuer, certificate, nullptr, nullptr, 0);
  return std::ranges::all_of(extensions_for(request), [&](const auto& one) {
    X509_EXTENSION* extension =
        X509V3_EXT_conf_nid(nullptr, &context, one.first, one.second.c_str());
    const bool added = extension != nullptr && X509_add_ext(certificate, extension, -1) == 1;
    X509_EXTENSION_free(extension);
    return added;
  });
}

bool set_fields(X509* certificate, X509* issuer, const CertificateRequest& request) {
  const auto* name = reinterpret_cast<const unsigned char*>(request.common_name.c_str());
  return X509_set_version(certificate, X509_VERSION_3) == 1 &&
         ASN1_INTEGER_set_uint64(X509_get_serialNumber(certificate), random_serial()) == 1 &&
         X509_gmtime_adj(X509_getm_notBefore(certificate), -backdate_s) != nullptr &&
         X509_time_adj_ex(X509_getm_notAfter(certificate), request.days, 0, nullptr) != nullptr &&
         X509_NAME_add_entry_by_NID(X509_get_subject_name(certificate), NID_commonName,
                                    MBSTRING_UTF8, name, -1, -1, 0) == 1 &&
         X509_set_issuer_name(certificate, X509_get_subject_name(issuer)) == 1;
}

// Without an issuer, the certificate is self-signed.
Result<PemPair> create_pair(const CertificateRequest& request, X509* issuer, EVP_PKEY* issuer_key) {
  const Handle<EVP_PKEY> key(EVP_PKEY_Q_keygen(nullptr, nullptr, "EC", "P-256"));
  const Handle<X509> certificate(X509_new());
  if (issuer == nullptr) {
    issuer = certificate.get();
    issuer_key = key.get();
  }
  const bool created = key && certificate && X509_set_pubkey(certificate.get(), key.get()) == 1 &&
                       set_fields(certificate.get(), issuer, request) &&
                       add_extensions(certificate.get(), issuer, request) &&
                       X509_sign(certificate.get(), issuer_key, EVP_sha256()) > 0;
  if (!created)
    return fail(ReplyCode::internal_error, fmt::format("cannot create a certificate for '{}': {}",
                                                       request.common_name, take_error()));
  return PemPair{bio_output([&](BIO* out) { PEM_write_bio_X509(out, certificate.get()); }),
                 bio_output([&](BIO* out) {
                   PEM_write_bio_PrivateKey(out, key.get(), nullptr, nullptr, 0, nullptr, nullptr);
                 })};
}

}  // namespace

bool is_certificate_host(const std::string& host) {
  if (is_ip_literal(host)) return true;
  const auto name = std::string_view(host).substr(host.starts_with("*.") ? 2 : 0);
  const auto is_allowed = [](unsigned char c) {
    return std::isalnum(c) != 0 || c == '-' || c == '_' || c == '.';
  };
  return !name.empty() && host.size() <= max_host_length && std::ranges::all_of(name, is_allowed) &&
         !name.starts_with('.') && !name.ends_with('.') && !name.contains("..");
}

Result<PemPair> create_authority(const std::string& name, int days) {
  const std::string unique = fmt::format("{} {:08x}", name, random_serial() >> 32);
  return create_pair({Purpose::authority, unique, {}, days}, nullptr, nullptr);
}

Result<PemPair> issue_certificate(const PemPair& authority, const CertificateRequest& request) {
  const auto issuer = parse_certificates(authority.certificate);
  const auto key = parse_key(authority.key, "");
  CHECK(issuer && !issuer->empty() && key, "the caller has validated the CA");
  return create_pair(request, issuer->front().get(), key->get());
}

}  // namespace warren::tls
