#include "broker/config/host_name.h"

#include <netdb.h>
#include <sys/socket.h>
#include <unistd.h>

namespace warren::config {

std::string host_name() {
  char name[256] = {};
  if (gethostname(name, sizeof name - 1) != 0 || name[0] == '\0') return "localhost";
  return name;
}

std::string short_host_name() {
  const std::string name = host_name();
  return name.substr(0, name.find('.'));
}

std::string long_host_name() {
  std::string name = host_name();
  addrinfo wanted{};
  wanted.ai_flags = AI_CANONNAME;
  addrinfo* found = nullptr;
  if (name.contains('.') || getaddrinfo(name.c_str(), nullptr, &wanted, &found) != 0) return name;
  if (found->ai_canonname) name = found->ai_canonname;
  freeaddrinfo(found);
  return name;
}

bool has_ipv6() {
  const int probe = socket(AF_INET6, SOCK_STREAM | SOCK_CLOEXEC, 0);
  if (probe >= 0) close(probe);
  return probe >= 0;
}

bool is_loopback_host(std::string_view host) {
  return host == "localhost" || host == "::1" ||
         (host.starts_with("127.") && host.find_first_not_of("0123456789.") == host.npos);
}

}  // namespace warren::config
