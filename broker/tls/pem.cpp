#include "broker/tls/pem.h"

#include <openssl/pem.h>

#include <cerrno>
#include <cstdint>
#include <filesystem>
#include <fstream>
#include <sstream>
#include <system_error>
#include <utility>

namespace warren::tls {

namespace {

constexpr std::uintmax_t max_pem_bytes = 16 << 20;  // a CRL with 300,000 entries

std::unexpected<Error> bad_pem(std::string reason) {
  ERR_clear_error();
  return fail(ReplyCode::internal_error, std::move(reason));
}

// Without a callback, OpenSSL would prompt on the terminal.
int supply_password(char* out, int room, int, void* argument) {
  const auto* password = static_cast<const std::string_view*>(argument);
  if (password == nullptr || std::cmp_greater(password->size(), room)) return -1;
  return static_cast<int>(password->copy(out, password->size()));
}

template <typename T>
Result<std::vector<Handle<T>>> parse_blocks(std::string_view pem,
                                            T* (*read)(BIO*, T**, pem_password_cb*, void*)) {
  ERR_clear_error();
  const Handle<BIO> input = bio_reading(pem);
  std::vector<Handle<T>> blocks;
  while (T* block = read(input.get(), nullptr, supply_password, nullptr))
    blocks.emplace_back(block);
  if (ERR_GET_REASON(ERR_peek_last_error()) != PEM_R_NO_START_LINE)
    return bad_pem("a PEM block is damaged or incomplete (" + take_error() + ")");
  ERR_clear_error();
  return blocks;
}

}  // namespace

Result<std::string> read_pem_file(const std::string& path) {
  std::error_code error;
  if (!std::filesystem::is_regular_file(path, error))
    return bad_pem(error ? error.message() : "it is not a regular file");
  if (std::filesystem::file_size(path, error) > max_pem_bytes)
    return bad_pem(error ? error.message() : "it is larger than 16 MiB");
  const std::ifstream file(path, std::ios::binary);
  if (!file) return bad_pem(std::generic_category().message(errno));
  std::string text = (std::ostringstream() << file.rdbuf()).str();
  // Windows PowerShell writes UTF-16, and concatenated files have several marks. PEM is ASCII.
  std::erase_if(text, [](unsigned char c) { return c == '\r' || c == 0 || c > 127; });
  return text;
}

Result<std::vector<Handle<X509>>> parse_certificates(std::string_view pem) {
  return parse_blocks(pem, PEM_read_bio_X509);
}

Result<std::vector<Handle<X509_CRL>>> parse_crls(std::string_view pem) {
  return parse_blocks(pem, PEM_read_bio_X509_CRL);
}

Result<Handle<EVP_PKEY>> parse_key(std::string_view pem, std::string_view password) {
  if (!pem.contains("PRIVATE KEY-----")) return bad_pem("it contains no private key in PEM format");
  Handle<EVP_PKEY> key(
      PEM_read_bio_PrivateKey(bio_reading(pem).get(), nullptr, supply_password, &password));
  ERR_clear_error();
  if (key) return key;
  if (!pem.contains("ENCRYPTED")) return bad_pem("the private key is damaged or incomplete");
  return bad_pem(password.empty() ? "the key is encrypted, and no password is set"
                                  : "the password does not decrypt the key");
}

}  // namespace warren::tls
