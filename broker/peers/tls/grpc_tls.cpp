#include "broker/peers/tls/grpc_tls.h"

#include <grpc/grpc_security.h>
#include <grpc/support/log.h>
#include <grpcpp/security/credentials.h>
#include <grpcpp/security/server_credentials.h>
#include <grpcpp/server_context.h>

#include <string_view>
#include <utility>
#include <vector>

#include "broker/peers/tls/node_certificate.h"
#include "broker/runtime/log.h"

namespace warren::peers {

namespace {

namespace experimental = grpc::experimental;

class ServerVerifier final : public experimental::ExternalCertificateVerifier {
 public:
  explicit ServerVerifier(std::optional<std::string> host) : host_(std::move(host)) {}

  bool Verify(experimental::TlsCustomVerificationCheckRequest* request,
              std::function<void(grpc::Status)>, grpc::Status* result) override {
    const grpc::string_ref pem = request->peer_cert();
    const auto shown = NodeCertificate::parse({pem.data(), pem.size()});
    const std::string problem = host_ ? shown.problem_for(*host_) : shown.usage_problem();
    *result = problem.empty() ? grpc::Status::OK
                              : grpc::Status(grpc::StatusCode::PERMISSION_DENIED,
                                             certificate_refused + problem);
    return true;  // the result is final, and the callback is not used
  }
  void Cancel(experimental::TlsCustomVerificationCheckRequest*) override {}

 private:
  const std::optional<std::string> host_;
};

// Only gRPC's C API can replace certificates from memory. The C++ API watches the files itself, and
// would neither decrypt a key nor keep the old pair when the new one is bad.
class ReloadingCredentials final : public grpc::ServerCredentials {
 public:
  explicit ReloadingCredentials(std::function<SharedMaterial()> current)
      : current_(std::move(current)) {}
  void SetAuthMetadataProcessor(const std::shared_ptr<grpc::AuthMetadataProcessor>&) override {}

 private:
  int AddPortToServer(const std::string& address, grpc_server* server) override {
    grpc_server_credentials* credentials = grpc_ssl_server_credentials_create_with_options(
        grpc_ssl_server_credentials_create_options_using_config_fetcher(
            GRPC_SSL_REQUEST_AND_REQUIRE_CLIENT_CERTIFICATE_AND_VERIFY, fetch, this));
    const int port = grpc_server_add_http2_port(server, address.c_str(), credentials);
    grpc_server_credentials_release(credentials);
    return port;
  }

  // gRPC calls it under a lock.
  static grpc_ssl_certificate_config_reload_status fetch(
      void* argument, grpc_ssl_server_certificate_config** config) {
    auto& self = *static_cast<ReloadingCredentials*>(argument);
    const SharedMaterial material = self.current_();
    if (std::exchange(self.in_use_, material) == material)
      return GRPC_SSL_CERTIFICATE_CONFIG_RELOAD_UNCHANGED;
    const grpc_ssl_pem_key_cert_pair pair{material->key_pem.c_str(), material->chain_pem.c_str()};
    *config =
        grpc_ssl_server_certificate_config_create(material->authorities_pem.c_str(), &pair, 1);
    return GRPC_SSL_CERTIFICATE_CONFIG_RELOAD_NEW;
  }

  const std::function<SharedMaterial()> current_;
  SharedMaterial in_use_;
};

}  // namespace

std::shared_ptr<grpc::ChannelCredentials> tls_channel_credentials(const tls::Material& material,
                                                                  std::optional<std::string> host) {
  const std::vector<experimental::IdentityKeyCertPair> own{{material.key_pem, material.chain_pem}};
  experimental::TlsChannelCredentialsOptions options;
  options.set_certificate_provider(
      std::make_shared<experimental::StaticDataCertificateProvider>(material.authorities_pem, own));
  options.watch_root_certs();
  options.watch_identity_key_cert_pairs();
  options.set_certificate_verifier(ServerVerifier::Create<ServerVerifier>(std::move(host)));
  options.set_check_call_host(false);  // a channel's target is an IP address, not the node's host
  return experimental::TlsCredentials(options);
}

std::shared_ptr<grpc::ServerCredentials> tls_server_credentials(
    std::function<SharedMaterial()> current) {
  return std::make_shared<ReloadingCredentials>(std::move(current));
}

std::optional<std::string> certificate_of_caller(const grpc::ServerContext& context) {
  const auto session = context.auth_context();
  if (!session) return std::nullopt;
  const auto found = session->FindPropertyValues(GRPC_X509_PEM_CERT_PROPERTY_NAME);
  if (found.empty()) return std::nullopt;
  return std::string(found.front().data(), found.front().size());
}

bool is_connect_error(const std::string& error) {
  return error.starts_with("failed to connect to all addresses");
}

std::string tls_failure_in(const std::string& error) {
  if (const std::size_t at = error.find(certificate_refused); at != error.npos)
    return error.substr(at + std::string_view(certificate_refused).size());
  if (!is_connect_error(error)) return {};
  for (const char* of_network : {"Failed to connect to remote host", "Connection refused",
                                 "unreachable", "No route", "timed out"})
    if (error.contains(of_network)) return {};
  if (error.contains("certificate verify failed"))
    return "its certificate has expired, or is not from a CA in this node's cluster.tls.cacertfile";
  return "it has cluster.tls off, does not accept this node's certificate, or answers too slowly";
}

void redirect_grpc_log() {
  gpr_set_log_function([](gpr_log_func_args* line) {
    const std::string_view file = line->file;
    const bool is_routine = file.contains("/tsi/") || file.contains("/security/");
    runtime::log_line(is_routine ? runtime::LogLevel::debug : runtime::LogLevel::warning,
                      "gRPC: {}", line->message);
  });
}

}  // namespace warren::peers
