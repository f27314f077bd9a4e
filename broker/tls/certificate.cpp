#include "broker/tls/certificate.h"

#include <arpa/inet.h>
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <ctime>
#include <utility>

#include "broker/base/printable.h"
#include "broker/tls/handles.h"
#include "broker/tls/rabbitmq_name.h"

namespace warren::tls {

namespace {

constexpr int min_security_bits = 112;  // RSA with 2048 bits

std::int64_t unix_time_of(const ASN1_TIME* time) {
  std::tm parts{};
  return ASN1_TIME_to_tm(time, &parts) == 1 ? ::timegm(&parts) : 0;
}

std::string name_text(const ASN1_STRING* value) {
  unsigned char* bytes = nullptr;
  const int size = ASN1_STRING_to_UTF8(&bytes, value);
  std::string text(bytes, bytes + (size > 0 ? size : 0));
  OPENSSL_free(bytes);
  return printable(text) == text ? text : std::string();
}

std::string distinguished_name(const X509_NAME* name) {
  int result = 0;
  const std::string text = bio_output([&](BIO* out) {
    result = X509_NAME_print_ex(out, name, 0, XN_FLAG_RFC2253 & ~ASN1_STRFLGS_ESC_MSB);
  });
  return result >= 0 && printable(text) == text ? text : std::string();
}

std::string address_text(const ASN1_OCTET_STRING* address) {
  const int size = ASN1_STRING_length(address);
  std::array<char, INET6_ADDRSTRLEN> text{};
  if (size == 4 || size == 16)
    ::inet_ntop(size == 4 ? AF_INET : AF_INET6, ASN1_STRING_get0_data(address), text.data(),
                text.size());
  return text.data();
}

std::string other_name_text(const ASN1_TYPE& value) {
  const bool is_text = value.type == V_ASN1_UTF8STRING || value.type == V_ASN1_IA5STRING ||
                       value.type == V_ASN1_PRINTABLESTRING || value.type == V_ASN1_BMPSTRING;
  return is_text ? name_text(value.value.asn1_string) : std::string();
}

void add_alternative_name(const GENERAL_NAME& name, PeerCertificate& names) {
  switch (name.type) {
    case GEN_DNS:
      return names.dns_names.push_back(name_text(name.d.dNSName));
    case GEN_IPADD:
      return names.ip_addresses.push_back(address_text(name.d.iPAddress));
    case GEN_EMAIL:
      return names.emails.push_back(name_text(name.d.rfc822Name));
    case GEN_URI:
      return names.uris.push_back(name_text(name.d.uniformResourceIdentifier));
    case GEN_OTHERNAME:
      return names.other_names.push_back(other_name_text(*name.d.otherName->value));
    default:
      return;
  }
}

// Nobody verifies the signature of a self-signed certificate.
std::string signature_weakness(X509& certificate) {
  int bits = 0;
  if (X509_self_signed(&certificate, 0) == 1 ||
      X509_get_signature_info(&certificate, nullptr, nullptr, &bits, nullptr) != 1 ||
      bits >= min_security_bits)
    return {};
  return fmt::format("it is signed with {}", OBJ_nid2ln(X509_get_signature_nid(&certificate)));
}

}  // namespace

PeerCertificate names_of(const X509& certificate) {
  const X509_NAME* subject = X509_get_subject_name(&certificate);
  PeerCertificate names{distinguished_name(subject),
                        distinguished_name(X509_get_issuer_name(&certificate)),
                        format_time(unix_time_of(X509_get0_notBefore(&certificate))) + " - " +
                            format_time(unix_time_of(X509_get0_notAfter(&certificate)))};
  names.rabbitmq_subject = rabbitmq_name(*subject);
  for (int at = -1; (at = X509_NAME_get_index_by_NID(subject, NID_commonName, at)) >= 0;)
    names.common_names.push_back(
        name_text(X509_NAME_ENTRY_get_data(X509_NAME_get_entry(subject, at))));
  const Handle<GENERAL_NAMES> alternatives(static_cast<GENERAL_NAMES*>(
      X509_get_ext_d2i(&certificate, NID_subject_alt_name, nullptr, nullptr)));
  for (int i = 0; i < sk_GENERAL_NAME_num(alternatives.get()); ++i)
    add_alternative_name(*sk_GENERAL_NAME_value(alternatives.get(), i), names);
  ERR_clear_error();
  return names;
}

Certificate describe(X509& certificate, std::string file) {
  Certificate result{std::move(file), names_of(certificate),
                     unix_time_of(X509_get0_notBefore(&certificate)),
                     unix_time_of(X509_get0_notAfter(&certificate))};
  result.weakness = signature_weakness(certificate);
  if (const EVP_PKEY* key = X509_get0_pubkey(&certificate)) {
    if (const char* type = EVP_PKEY_get0_type_name(key)) result.key_type = type;
    result.key_bits = EVP_PKEY_get_bits(key);
    if (EVP_PKEY_get_security_bits(key) < min_security_bits)
      result.weakness =
          fmt::format("its {} key has only {} bits", result.key_type, result.key_bits);
  }
  ERR_clear_error();
  return result;
}

RevocationList describe(const X509_CRL& list, std::string file) {
  const ASN1_TIME* next_update = X509_CRL_get0_nextUpdate(&list);
  return {std::move(file), distinguished_name(X509_CRL_get_issuer(&list)),
          unix_time_of(X509_CRL_get0_lastUpdate(&list)),
          next_update != nullptr ? unix_time_of(next_update) : INT64_MAX};
}

bool RevocationList::is_due_at(std::int64_t unix_s) const {
  constexpr std::int64_t min_notice_s = 600, max_notice_s = std::int64_t{14} * 86'400;
  const std::int64_t fifth_s = next_update_s / 5 - this_update_s / 5;
  return unix_s >= next_update_s - std::clamp(fifth_s, min_notice_s, max_notice_s);
}

std::string RevocationList::state_at(std::int64_t unix_s) const {
  const std::string name = fmt::format("{}: the revocation list (CRL) of {}", file, issuer);
  if (unix_s < this_update_s)
    return fmt::format("{} is not valid before {}", name, format_time(this_update_s));
  return fmt::format("{} {} at {}", name, unix_s < next_update_s ? "expires" : "expired",
                     format_time(next_update_s));
}

std::string format_time(std::int64_t unix_s) {
  const std::time_t time = unix_s;
  std::tm parts{};
  ::gmtime_r(&time, &parts);
  std::array<char, 32> text{};
  return {text.data(), std::strftime(text.data(), text.size(), "%FT%TZ", &parts)};
}

}  // namespace warren::tls
