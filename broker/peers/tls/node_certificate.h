// NodeCertificate: decides whether a certificate may identify a node at a given host. The handshake
// has already checked its issuer and its dates. Pure: any thread.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace warren::peers {

struct NodeCertificate {
  // Reads the first certificate. Text without one gives a value that identifies no node.
  static NodeCertificate parse(std::string_view pem);

  // Only subject alternative names count. A wildcard stands for one label. Unlike in OpenSSL, a
  // single label may follow it, because the pods of a StatefulSet are called "pod.service".
  bool covers(const std::string& host) const;
  // These two return why the certificate is refused, or an empty string.
  std::string usage_problem() const;
  std::string problem_for(const std::string& host) const;

  std::string subject;
  std::vector<std::string> dns_names, ip_addresses;
  bool has_node_usage = false;  // its extended key usage lists serverAuth and clientAuth
};

// `address` is "host:port" or "[IPv6]:port".
std::string host_in_address(std::string_view address);

// Whether a CA in one PEM text is also in the other, or has issued one that is.
bool authorities_overlap(std::string_view pem, std::string_view other_pem);

}  // namespace warren::peers
