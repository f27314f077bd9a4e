#include "broker/peers/tls/port_acceptor.h"

#include <netdb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <pthread.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <utility>

#include "broker/peers/tls/node_certificate.h"
#include "broker/runtime/log.h"

namespace warren::peers {

namespace {

constexpr unsigned char tls_handshake_record = 22;  // RFC 8446 §5.1
// A node sends its first bytes as soon as it has connected.
constexpr std::chrono::seconds first_byte_timeout{5};
constexpr std::size_t max_silent_connections = 32;
constexpr std::chrono::minutes refusal_log_interval{1};
// The value that gRPC's own listener derives from the keepalive timeout in credentials.cpp.
constexpr int user_timeout_ms = 4000;

void set_option(int socket, int level, int name, int value) {
  ::setsockopt(socket, level, name, &value, sizeof value);
}

// Accepted sockets inherit the options.
std::vector<int> open_listeners(const std::string& host, const std::string& port) {
  addrinfo hints{};
  hints.ai_socktype = SOCK_STREAM;
  addrinfo* found = nullptr;
  if (::getaddrinfo(host.c_str(), port.c_str(), &hints, &found) != 0) return {};
  std::vector<int> listeners;
  for (const addrinfo* one = found; one != nullptr; one = one->ai_next) {
    const int socket = ::socket(one->ai_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (socket < 0) continue;
    set_option(socket, SOL_SOCKET, SO_REUSEADDR, 1);
    set_option(socket, IPPROTO_TCP, TCP_NODELAY, 1);
    set_option(socket, IPPROTO_TCP, TCP_USER_TIMEOUT, user_timeout_ms);
    if (one->ai_family == AF_INET6) set_option(socket, IPPROTO_IPV6, IPV6_V6ONLY, 0);
    if (::bind(socket, one->ai_addr, one->ai_addrlen) == 0 && ::listen(socket, SOMAXCONN) == 0)
      listeners.push_back(socket);
    else
      ::close(socket);
  }
  ::freeaddrinfo(found);
  return listeners;
}

}  // namespace

// As in gRPC's own listener, either wildcard address stands for both address families.
std::unique_ptr<PortAcceptor> PortAcceptor::listen(const std::string& address, Take take) {
  const std::string host = host_in_address(address), port = address.substr(address.rfind(':') + 1);
  const bool is_wildcard = host == "0.0.0.0" || host == "::";
  std::vector<int> listeners = open_listeners(is_wildcard ? "::" : host, port);
  if (listeners.empty() && is_wildcard) listeners = open_listeners("0.0.0.0", port);
  if (listeners.empty()) return nullptr;
  return std::unique_ptr<PortAcceptor>(new PortAcceptor(std::move(listeners), std::move(take)));
}

PortAcceptor::PortAcceptor(std::vector<int> listeners, Take take)
    : listeners_(std::move(listeners)), take_(std::move(take)), thread_([this] { run(); }) {}

PortAcceptor::~PortAcceptor() {
  for (const int listener : listeners_)
    ::shutdown(listener, SHUT_RDWR);
  thread_.join();
  for (const int listener : listeners_)
    ::close(listener);
  for (const Silent& connection : silent_)
    ::close(connection.socket);
}

int PortAcceptor::port() const {
  sockaddr_in6 own{};  // an IPv4 address has its port at the same offset
  socklen_t size = sizeof own;
  ::getsockname(listeners_.front(), reinterpret_cast<sockaddr*>(&own), &size);
  return ntohs(own.sin6_port);
}

void PortAcceptor::run() {
  pthread_setname_np(pthread_self(), "cluster port");
  for (;;) {
    std::vector<pollfd> watched;
    for (const int listener : listeners_)
      watched.push_back({listener, POLLIN, 0});
    for (const Silent& connection : silent_)
      watched.push_back({connection.socket, POLLIN, 0});
    ::poll(watched.data(), watched.size(), silent_.empty() ? -1 : 1000);
    if ((watched.front().revents & POLLHUP) != 0) return;  // the destructor has shut it down
    std::erase_if(silent_, [this](const Silent& connection) { return dispatch(connection); });
    for (const int listener : listeners_)
      accept_from(listener);
  }
}

void PortAcceptor::accept_from(int listener) {
  const int socket = ::accept4(listener, nullptr, nullptr, SOCK_NONBLOCK | SOCK_CLOEXEC);
  if (socket < 0) {
    // Without a free descriptor the listener stays readable, and the loop would spin.
    if (errno == EMFILE || errno == ENFILE)
      std::this_thread::sleep_for(std::chrono::milliseconds(50));
    return;
  }
  silent_.push_back({socket, Clock::now() + first_byte_timeout});
  if (silent_.size() <= max_silent_connections) return;
  ::close(silent_.front().socket);
  silent_.pop_front();
}

bool PortAcceptor::dispatch(const Silent& connection) {
  unsigned char first = 0;
  const ssize_t count = ::recv(connection.socket, &first, 1, MSG_PEEK);
  if (count < 0 && errno == EAGAIN && Clock::now() < connection.deadline) return false;
  if (count == 1) {
    if (take_(connection.socket, first == tls_handshake_record)) return true;
    log_refusal(connection.socket);
  }
  ::close(connection.socket);
  return true;
}

void PortAcceptor::log_refusal(int socket) {
  if (Clock::now() < next_log_at_) return;
  next_log_at_ = Clock::now() + refusal_log_interval;
  sockaddr_storage storage{};
  auto* peer = reinterpret_cast<sockaddr*>(&storage);
  socklen_t size = sizeof storage;
  std::array<char, NI_MAXHOST> host{};
  if (::getpeername(socket, peer, &size) == 0)
    ::getnameinfo(peer, size, host.data(), host.size(), nullptr, 0, NI_NUMERICHOST);
  runtime::log_warning(
      "refused a plain connection to the cluster port from {}, because cluster.tls is 'only'. If "
      "it is a node, check its cluster.tls settings",
      host.data());
}

}  // namespace warren::peers
