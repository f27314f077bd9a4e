// Owning pointers to OpenSSL's objects, and its errors as text. Any thread.
#pragma once

#include <openssl/err.h>
#include <openssl/x509v3.h>

#include <cstddef>
#include <memory>
#include <string>
#include <string_view>

namespace warren::tls {

struct FreeHandle {
  void operator()(BIO* bio) const { BIO_free(bio); }
  void operator()(EVP_PKEY* key) const { EVP_PKEY_free(key); }
  void operator()(GENERAL_NAMES* names) const { GENERAL_NAMES_free(names); }
  void operator()(X509* certificate) const { X509_free(certificate); }
  void operator()(X509_CRL* list) const { X509_CRL_free(list); }
  void operator()(X509_STORE* store) const { X509_STORE_free(store); }
  void operator()(X509_STORE_CTX* context) const { X509_STORE_CTX_free(context); }
  // The stack only, not its certificates.
  void operator()(STACK_OF(X509) * stack) const { sk_X509_free(stack); }
};

template <typename T>
using Handle = std::unique_ptr<T, FreeHandle>;

// The text must outlive the result.
inline Handle<BIO> bio_reading(std::string_view text) {
  return Handle<BIO>(
      BIO_new_mem_buf(text.empty() ? "" : text.data(), static_cast<int>(text.size())));
}

// Returns what `write` writes to the BIO that it is given.
template <typename Write>
std::string bio_output(Write write) {
  const Handle<BIO> bio(BIO_new(BIO_s_mem()));
  write(bio.get());
  char* data = nullptr;
  const long size = BIO_get_mem_data(bio.get(), &data);
  return size > 0 ? std::string(data, static_cast<std::size_t>(size)) : std::string();
}

// Empties this thread's error queue, and returns the reason of its first entry.
inline std::string take_error() {
  const char* reason = ERR_reason_error_string(ERR_peek_error());
  ERR_clear_error();
  return reason != nullptr ? reason : "unknown error";
}

}  // namespace warren::tls
