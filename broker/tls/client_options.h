// ClientOptions: how an outgoing connection uses TLS. A plain value: any thread.
#pragma once

#include <string>

namespace warren::tls {

struct ClientOptions {
  std::string cacertfile;                   // empty: the system's certificate authorities
  std::string certfile, keyfile, password;  // empty: no client certificate
  std::string server_name;                  // empty: the host that is connected to
  bool verify_peer = true;
  bool verify_host_name = true;
  bool allow_tls12 = true, allow_tls13 = true;
  int depth = 100;  // the most intermediate CAs; this is OpenSSL's default
  bool operator==(const ClientOptions&) const = default;
};

}  // namespace warren::tls
