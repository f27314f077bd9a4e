// TlsLinks: what this node has learned about TLS at each address that it connects to. It decides
// when `cluster.tls = both` falls back to a plain connection, and when TLS is tried again. Owned by
// NodeTls. Pure: any thread, one at a time.
#pragma once

#include <chrono>
#include <map>
#include <string>

namespace warren::peers {

class TlsLinks {
 public:
  using Time = std::chrono::steady_clock::time_point;
  static constexpr std::chrono::seconds probe_interval{2};

  // The outcomes of new connections.
  void on_tls_success(const std::string& address);
  void on_tls_failure(const std::string& address, std::string reason, Time now);
  // `try_plain`: the error may hide a failed handshake.
  void on_unreachable(const std::string& address, bool try_plain);
  // The node may come back with TLS.
  void on_plain_failure(const std::string& address);
  // Earlier successes say nothing about the new certificates, so every address is probed again.
  void on_reload();

  bool works(const std::string& address) const;
  bool needs_plain(const std::string& address) const;
  // Returns true, at most once per probe_interval, while TLS is not known to work.
  bool take_probe(const std::string& address, Time now);
  // The reasons by address. A single failure is omitted, because every restart can cause one.
  std::map<std::string, std::string> lasting_failures(Time now) const;

 private:
  struct Link {
    bool works = false, needs_plain = false;
    std::string failure;
    Time first_failure{}, last_failure{}, next_probe{};
  };
  Link& at(const std::string& address);

  std::map<std::string, Link> links_;
};

}  // namespace warren::peers
