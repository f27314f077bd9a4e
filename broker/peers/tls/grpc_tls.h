// Mutual TLS in terms of gRPC 1.51: credentials for both ends, and the meaning of its errors. Any
// thread.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "broker/tls/material.h"

namespace grpc {
class ChannelCredentials;
class ServerContext;
class ServerCredentials;
}  // namespace grpc

namespace warren::peers {

using SharedMaterial = std::shared_ptr<const tls::Material>;

// Begins the error with which either end refuses a certificate that has a trusted issuer.
inline constexpr char certificate_refused[] = "certificate refused: ";

// The server must show a node's certificate, which covers `host` if that is given.
std::shared_ptr<grpc::ChannelCredentials> tls_channel_credentials(const tls::Material& material,
                                                                  std::optional<std::string> host);
// Requires a certificate from every client. `current` is called before each handshake.
std::shared_ptr<grpc::ServerCredentials> tls_server_credentials(
    std::function<SharedMaterial()> current);

// Returns PEM text, or nullopt on a plain connection.
std::optional<std::string> certificate_of_caller(const grpc::ServerContext& context);

// `error` is the message of a call's status.
bool is_connect_error(const std::string& error);
// Returns a reason for the operator if the host was reached but TLS failed, or an empty string. The
// call was then not carried out.
std::string tls_failure_in(const std::string& error);

// gRPC prints every failed handshake on standard error. This logs them at debug level instead.
void redirect_grpc_log();

}  // namespace warren::peers
