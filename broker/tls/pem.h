// Reads and parses PEM text (RFC 7468). Blocks of other types, and text between blocks, are
// ignored. An error gives only the reason, and never quotes the text. Any thread.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "broker/base/result.h"
#include "broker/tls/handles.h"

namespace warren::tls {

// Removes carriage returns and byte order marks. Only a regular file is accepted, because a pipe
// or a device could block forever.
Result<std::string> read_pem_file(const std::string& path);

// These two return an empty list if the text has no such block.
Result<std::vector<Handle<X509>>> parse_certificates(std::string_view pem);
Result<std::vector<Handle<X509_CRL>>> parse_crls(std::string_view pem);
Result<Handle<EVP_PKEY>> parse_key(std::string_view pem, std::string_view password);

}  // namespace warren::tls
