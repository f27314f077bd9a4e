// NodeTls: this node's side of TLS between nodes. It holds the current certificates, chooses TLS or
// plain for each outgoing connection, and checks the certificates of callers. Shared by Credentials
// and the certificate watch; any thread.
#pragma once

#include <atomic>
#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "broker/peers/tls/grpc_tls.h"
#include "broker/peers/tls/node_certificate.h"
#include "broker/peers/tls/tls_links.h"
#include "broker/peers/wire.h"

namespace warren::peers {

enum class TlsMode : std::uint8_t {
  off,
  both,
  only_pending,  // acts as `both` until require() is called
  only
};

// How one outgoing channel connects.
struct Route {
  std::string address;      // as the node advertises it
  std::string target;       // the IP addresses, from NameResolver
  SharedMaterial material;  // null: plain
  bool checks_host = true;
  bool follows_failure = false;  // the node was reachable, but the last handshake failed

  bool operator==(const Route&) const = default;
};

class NodeTls {
 public:
  // REQUIRES: unless the mode is `off`, set_material() is called before any connection is made.
  explicit NodeTls(TlsMode mode = TlsMode::off) : mode_(mode) {}

  TlsMode mode() const { return mode_; }
  void require() { mode_ = TlsMode::only; }
  // Applies to new connections.
  void set_material(tls::Material material);
  SharedMaterial material() const;
  void set_members(std::vector<PeerAddress> members);
  bool is_member(const std::string& address) const;

  // The caller's side.
  Route route_to(const std::string& address, std::string target) const;
  // A working connection is outdated only if it is plain and TLS has succeeded since.
  bool is_outdated(const Route& route, bool is_up) const;
  void on_success(const Route& route);
  // Returns true if the call was not carried out, and a plain connection should be tried.
  bool on_error(const Route& route, const std::string& error);
  // These three are described in TlsLinks.
  bool take_probe(const std::string& address);
  bool works(const std::string& address) const;
  std::map<std::string, std::string> lasting_failures() const;

  // The listener's side. The caller claims to listen at `address`, and to be `node` unless that is
  // empty. Returns why its certificate is refused, or an empty string.
  std::string check_caller(const std::string& pem, const std::string& address, NodeId node);

 private:
  std::atomic<TlsMode> mode_;
  mutable std::mutex mutex_;
  SharedMaterial material_;
  std::vector<PeerAddress> members_;
  TlsLinks links_;
  std::map<std::string, NodeCertificate> parsed_;  // by PEM text: parsing costs more than a query
};

}  // namespace warren::peers
