#include "broker/peers/tls/node_certificate.h"

#include <arpa/inet.h>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <cctype>
#include <optional>
#include <utility>

#include "broker/tls/certificate.h"
#include "broker/tls/pem.h"

namespace warren::peers {

namespace {

std::optional<std::string> canonical_ip(const std::string& host) {
  const int family = host.contains(':') ? AF_INET6 : AF_INET;
  in6_addr bytes{};
  std::array<char, INET6_ADDRSTRLEN> text{};
  if (::inet_pton(family, host.substr(0, host.find('%')).c_str(), &bytes) != 1) return std::nullopt;
  return ::inet_ntop(family, &bytes, text.data(), text.size());
}

bool dns_name_matches(std::string_view pattern, std::string_view host) {
  if (host.ends_with('.')) host.remove_suffix(1);
  if (pattern.starts_with("*.")) {
    const std::size_t dot = host.find('.');
    if (dot == 0 || dot == host.npos) return false;
    pattern.remove_prefix(2);
    host.remove_prefix(dot + 1);
  }
  const auto lower = [](unsigned char letter) { return std::tolower(letter); };
  return !host.empty() && std::ranges::equal(pattern, host, {}, lower, lower);
}

bool are_related(X509* one, X509* other) {
  const auto has_issued = [](X509* issuer, X509* subject) {
    return X509_check_issued(issuer, subject) == X509_V_OK &&
           X509_verify(subject, X509_get0_pubkey(issuer)) == 1;
  };
  const bool related = EVP_PKEY_eq(X509_get0_pubkey(one), X509_get0_pubkey(other)) == 1 ||
                       has_issued(one, other) || has_issued(other, one);
  ERR_clear_error();
  return related;
}

}  // namespace

NodeCertificate NodeCertificate::parse(std::string_view pem) {
  const auto all = tls::parse_certificates(pem);
  if (!all || all->empty()) return {};
  X509* first = all->front().get();
  tls::PeerCertificate names = tls::names_of(*first);
  constexpr unsigned both_roles = XKU_SSL_SERVER | XKU_SSL_CLIENT;
  const bool lists_usages = (X509_get_extension_flags(first) & EXFLAG_XKUSAGE) != 0;
  return {std::move(names.subject), std::move(names.dns_names), std::move(names.ip_addresses),
          lists_usages && (X509_get_extended_key_usage(first) & both_roles) == both_roles};
}

bool NodeCertificate::covers(const std::string& host) const {
  if (host.contains('\0')) return false;
  if (const auto ip = canonical_ip(host)) return std::ranges::count(ip_addresses, *ip) != 0;
  return std::ranges::any_of(dns_names,
                             [&](const std::string& name) { return dns_name_matches(name, host); });
}

std::string NodeCertificate::usage_problem() const {
  if (has_node_usage) return {};
  return fmt::format(
      "{} is not a node's certificate: its extended key usage must list both serverAuth and "
      "clientAuth",
      subject);
}

std::string NodeCertificate::problem_for(const std::string& host) const {
  if (!has_node_usage || covers(host)) return usage_problem();
  std::vector<std::string> names = dns_names;
  names.insert(names.end(), ip_addresses.begin(), ip_addresses.end());
  return fmt::format(
      "the certificate {} does not cover the node's host '{}': its subject alternative names are "
      "[{}]",
      subject, host, fmt::join(names, ", "));
}

std::string host_in_address(std::string_view address) {
  if (address.starts_with('[')) return std::string(address.substr(1, address.find(']') - 1));
  return std::string(address.substr(0, address.rfind(':')));
}

bool authorities_overlap(std::string_view pem, std::string_view other_pem) {
  const auto some = tls::parse_certificates(pem), others = tls::parse_certificates(other_pem);
  if (!some || !others) return false;
  for (const auto& one : *some)
    for (const auto& other : *others)
      if (are_related(one.get(), other.get())) return true;
  return false;
}

}  // namespace warren::peers
