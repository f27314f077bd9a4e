// Material: the validated contents of a set of certificate files. A plain value: any thread.
#pragma once

#include <string>
#include <vector>

#include "broker/base/result.h"
#include "broker/config/tls_settings.h"
#include "broker/tls/certificate.h"

namespace warren::tls {

using Files = config::TlsFiles;

// The members for a file that was not named are empty.
struct Material {
  // Normalised PEM text. The key is PKCS#8, and is not encrypted.
  std::string chain_pem, key_pem, authorities_pem, crls_pem;
  std::vector<Certificate> chain;  // the key's certificate is the first
  std::vector<Certificate> authorities;
  std::vector<RevocationList> revocation_lists;
};

// Checks that all files can be parsed, that the key matches, and that the chain is not weak. Dates
// are not checked. An error is "FILE: reason". It reads the disk, so keep it off clients' reactors.
Result<Material> read_material(const Files& files);
// A text that changes whenever one of the files does.
std::string stamp_of(const Files& files);

enum class Role : bool { server, client };
// Checks that `authorities_pem` accepts the chain in this role, whatever the date.
// REQUIRES: the chain is not empty.
Result<void> verify_chain(const Material& material, const std::string& authorities_pem, Role role);

}  // namespace warren::tls
