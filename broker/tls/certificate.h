// Certificate: the names, dates and strength of an X.509 certificate. RevocationList: the dates of
// a CRL (RFC 5280). Plain values: any thread.
#pragma once

#include <cstdint>
#include <string>

#include "broker/tls/session_info.h"

struct x509_st;
struct X509_crl_st;

namespace warren::tls {

struct Certificate {
  std::string file;
  PeerCertificate names;
  std::int64_t not_before_s = 0, not_after_s = 0;  // Unix time
  std::string key_type;                            // "RSA", "EC", "ED25519"
  int key_bits = 0;
  std::string weakness;  // empty, or why its key or signature has under 112 bits of security

  bool is_valid_at(std::int64_t unix_s) const {
    return not_before_s <= unix_s && unix_s < not_after_s;
  }
};

struct RevocationList {
  std::string file, issuer;
  std::int64_t this_update_s = 0, next_update_s = 0;  // Unix time; INT64_MAX: it does not expire

  bool is_valid_at(std::int64_t unix_s) const {
    return this_update_s <= unix_s && unix_s < next_update_s;
  }
  // True near its end, and after it. Lists last for hours or for years, so the notice is a share of
  // that time.
  bool is_due_at(std::int64_t unix_s) const;
  // Names the file and the issuer, and says when the list expires or has expired.
  std::string state_at(std::int64_t unix_s) const;
};

// A name that is not UTF-8 or contains a control character is returned as an empty string. It then
// matches no user, and the names after it keep their positions.
PeerCertificate names_of(const x509_st& certificate);
Certificate describe(x509_st& certificate, std::string file);
RevocationList describe(const X509_crl_st& list, std::string file);

// "2027-01-01T00:00:00Z"
std::string format_time(std::int64_t unix_s);

}  // namespace warren::tls
