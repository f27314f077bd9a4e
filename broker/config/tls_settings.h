// The settings of the TLS listeners for clients, and of the PROXY protocol. Plain values: any
// thread.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "broker/base/clock.h"
#include "broker/config/endpoint.h"

namespace warren::config {

// Paths of PEM files. Each may be empty.
struct TlsFiles {
  std::string certfile;  // the certificate, and then any intermediate ones
  std::string keyfile;   // empty: the key is in certfile
  std::string password;  // of an encrypted key
  std::string cacertfile;
  std::string crlfile;  // a file or a directory
  bool operator==(const TlsFiles&) const = default;
};

// ssl_options.*, or the ssl.* keys of an HTTP or WebSocket listener.
struct TlsOptions {
  TlsFiles files;
  std::map<std::string, TlsFiles> sni_hosts;  // by server name; only certificates and keys
  std::string verify = "verify_none";         // or verify_peer
  std::string crl_check = "false";            // or true, peer, best_effort
  bool fail_if_no_peer_cert = false;
  bool honor_cipher_order = true;
  bool reuse_sessions = true;
  bool tickets_for_java = true;  // with TLS 1.3
  std::uint64_t depth = 10;
  std::map<std::string, std::string> versions, ciphers;  // by the key's last word; empty: defaults

  bool verifies_peer() const { return verify == "verify_peer"; }
};

struct TlsSettings {
  std::map<std::string, Endpoint> amqp_listeners;  // by name
  Endpoint management, prometheus;                 // port 0: no listener
  // False if the HTTP API has only its TLS listener. Filled in by load.
  bool plain_management = true;
  TlsOptions amqp_options{.tickets_for_java = false};
  TlsOptions management_options, prometheus_options;
  Milliseconds handshake_timeout{5000};
  std::string shovel_directory;  // of the files that a shovel's URI may name; empty: none

  bool proxy_protocol = false;
  std::map<std::string, std::string> trusted_proxies;  // addresses or networks, by name
};

}  // namespace warren::config
