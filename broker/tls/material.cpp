#include "broker/tls/material.h"

#include <fmt/format.h>
#include <openssl/pem.h>
#include <sys/stat.h>

#include <algorithm>
#include <filesystem>
#include <string_view>

#include "broker/base/check.h"
#include "broker/tls/pem.h"

namespace warren::tls {

namespace {

using Certificates = std::vector<Handle<X509>>;

std::unexpected<Error> bad_file(const std::string& path, std::string_view reason) {
  ERR_clear_error();
  return fail(ReplyCode::internal_error, fmt::format("{}: {}", path, reason));
}

Result<Certificates> read_certificates(const std::string& path) {
  const Result<std::string> text = read_pem_file(path);
  if (!text) return bad_file(path, text.error().text);
  Result<Certificates> all = parse_certificates(*text);
  if (!all) return bad_file(path, all.error().text);
  if (all->empty()) return bad_file(path, "it contains no certificate in PEM format");
  return all;
}

void record(const Certificates& all, const std::string& path, std::string& pem,
            std::vector<Certificate>& descriptions) {
  for (const Handle<X509>& one : all) {
    pem += bio_output([&](BIO* out) { PEM_write_bio_X509(out, one.get()); });
    descriptions.push_back(describe(*one, path));
  }
}

Result<void> read_pair(const Files& files, Material& material) {
  if (files.certfile.empty()) return bad_file(files.keyfile, "a key needs a certfile");
  Result<Certificates> chain = read_certificates(files.certfile);
  if (!chain) return std::unexpected(chain.error());
  const std::string& keyfile = files.keyfile.empty() ? files.certfile : files.keyfile;
  const Result<std::string> text = read_pem_file(keyfile);
  if (!text) return bad_file(keyfile, text.error().text);
  const Result<Handle<EVP_PKEY>> key = parse_key(*text, files.password);
  if (!key) return bad_file(keyfile, key.error().text);
  const auto own = std::ranges::find_if(*chain, [&](const Handle<X509>& one) {
    return X509_check_private_key(one.get(), key->get()) == 1;
  });
  if (own == chain->end())
    return bad_file(keyfile, "the key does not match the certificate in " + files.certfile);
  std::rotate(chain->begin(), own, own + 1);
  record(*chain, files.certfile, material.chain_pem, material.chain);
  for (const Certificate& one : material.chain)
    if (!one.weakness.empty())
      return bad_file(one.file, fmt::format("the certificate {} is too weak: {}. Issue a new one",
                                            one.names.subject, one.weakness));
  material.key_pem = bio_output([&](BIO* out) {
    PEM_write_bio_PrivateKey(out, key->get(), nullptr, nullptr, 0, nullptr, nullptr);
  });
  return {};
}

std::vector<std::string> files_at(const std::string& path) {
  std::error_code error, ignored;
  std::vector<std::string> paths;
  for (std::filesystem::directory_iterator entry(path, error), end; !error && entry != end;
       entry.increment(error))
    if (entry->is_regular_file(ignored)) paths.push_back(entry->path());
  if (error) return {path};
  std::ranges::sort(paths);
  return paths;
}

Result<std::string> read_crls(const std::string& file_or_directory,
                              std::vector<RevocationList>& descriptions) {
  std::string pem;
  for (const std::string& path : files_at(file_or_directory)) {
    const Result<std::string> text = read_pem_file(path);
    if (!text) return bad_file(path, text.error().text);
    const auto lists = parse_crls(*text);
    if (!lists) return bad_file(path, lists.error().text);
    if (lists->empty() && !text->contains("-----BEGIN "))
      return bad_file(path, "it contains no CRL in PEM format");
    for (const Handle<X509_CRL>& list : *lists) {
      pem += bio_output([&](BIO* out) { PEM_write_bio_X509_CRL(out, list.get()); });
      descriptions.push_back(describe(*list, path));
    }
  }
  if (pem.empty()) return bad_file(file_or_directory, "it contains no CRL in PEM format");
  return pem;
}

}  // namespace

Result<Material> read_material(const Files& files) {
  Material material;
  if (!files.certfile.empty() || !files.keyfile.empty())
    if (const auto read = read_pair(files, material); !read) return std::unexpected(read.error());
  if (!files.cacertfile.empty()) {
    const Result<Certificates> all = read_certificates(files.cacertfile);
    if (!all) return std::unexpected(all.error());
    record(*all, files.cacertfile, material.authorities_pem, material.authorities);
  }
  if (!files.crlfile.empty()) {
    Result<std::string> pem = read_crls(files.crlfile, material.revocation_lists);
    if (!pem) return std::unexpected(pem.error());
    material.crls_pem = *std::move(pem);
  }
  return material;
}

std::string stamp_of(const Files& files) {
  std::vector<std::string> paths = files_at(files.crlfile);
  paths.insert(paths.end(), {files.certfile, files.keyfile, files.cacertfile});
  std::string stamp;
  for (const std::string& path : paths) {
    struct stat file{};
    ::stat(path.c_str(), &file);
    stamp += fmt::format("{} {} {}.{};", file.st_ino, file.st_size, file.st_ctim.tv_sec,
                         file.st_ctim.tv_nsec);
  }
  return stamp;
}

Result<void> verify_chain(const Material& material, const std::string& authorities_pem, Role role) {
  const Result<Certificates> chain = parse_certificates(material.chain_pem);
  CHECK(chain && !chain->empty());
  const Result<Certificates> authorities = parse_certificates(authorities_pem);
  if (!authorities) return std::unexpected(authorities.error());
  const Handle<X509_STORE> store(X509_STORE_new());
  for (const Handle<X509>& authority : *authorities)
    X509_STORE_add_cert(store.get(), authority.get());
  const Handle<STACK_OF(X509)> untrusted(sk_X509_new_null());
  for (const Handle<X509>& one : *chain)
    sk_X509_push(untrusted.get(), one.get());
  const Handle<X509_STORE_CTX> check(X509_STORE_CTX_new());
  X509_STORE_CTX_init(check.get(), store.get(), chain->front().get(), untrusted.get());
  X509_STORE_CTX_set_flags(check.get(), X509_V_FLAG_NO_CHECK_TIME);
  X509_STORE_CTX_set_purpose(
      check.get(), role == Role::server ? X509_PURPOSE_SSL_SERVER : X509_PURPOSE_SSL_CLIENT);
  if (X509_verify_cert(check.get()) == 1) return {};
  return bad_file(material.chain.front().file,
                  X509_verify_cert_error_string(X509_STORE_CTX_get_error(check.get())));
}

}  // namespace warren::tls
