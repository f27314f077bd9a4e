// A private certificate authority: creates a CA and issues certificates, with P-256 keys and
// SHA-256 (RFC 5280). It reads and writes no files. Any thread.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "broker/base/result.h"

namespace warren::tls {

struct PemPair {
  std::string certificate, key;
};

enum class Purpose : std::uint8_t { authority, node, server, client };

struct CertificateRequest {
  Purpose purpose;
  std::string common_name;         // at most 64 characters
  std::vector<std::string> hosts;  // REQUIRES: each passes is_certificate_host()
  int days = 0;
};

// Whether it is an IP address, or a host name that may begin with "*.".
bool is_certificate_host(const std::string& host);

// The name gets a random suffix, so that an old and a new CA can be told apart.
Result<PemPair> create_authority(const std::string& name, int days);
Result<PemPair> issue_certificate(const PemPair& authority, const CertificateRequest& request);

}  // namespace warren::tls
