// ScriptedServer: a server on a free port of the loopback address. It runs a test's function for
// each connection, one connection at a time, on a thread of its own.
#pragma once

#include <netinet/in.h>
#include <openssl/ssl.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <atomic>
#include <csignal>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <thread>
#include <utility>

#include "broker/base/check.h"
#include "broker/tls/context.h"

namespace warren::http_client {

struct Peer {
  // With its body. Empty if the client has closed the connection.
  std::string read_request() const {
    std::string text;
    while (!text.contains("\r\n\r\n"))
      if (!read_into(text)) return {};
    const std::size_t body_at = text.find("\r\n\r\n") + 4,
                      length_at = text.find("Content-Length: ");
    const std::size_t length =
        length_at < body_at ? std::stoul(text.substr(length_at + 16, 20)) : 0;
    while (text.size() < body_at + length)
      if (!read_into(text)) return {};
    return text;
  }
  bool read_into(std::string& text) const {
    std::array<char, 16384> buffer;
    const long count = ssl ? SSL_read(ssl.get(), buffer.data(), static_cast<int>(buffer.size()))
                           : ::read(socket, buffer.data(), buffer.size());
    if (count > 0) text.append(buffer.data(), static_cast<std::size_t>(count));
    return count > 0;
  }
  void write(std::string_view text) const {
    if (ssl)
      SSL_write(ssl.get(), text.data(), static_cast<int>(text.size()));
    else
      ::send(socket, text.data(), text.size(), 0);
  }
  void wait_for_close() const {
    for (std::string ignored; read_into(ignored);)
      ignored.clear();
  }

  int socket = -1;
  tls::Ssl ssl;
};

// Answers each request with its own text.
inline void echo(const Peer& peer) {
  for (std::string text = peer.read_request(); !text.empty(); text = peer.read_request())
    peer.write(fmt::format("HTTP/1.1 200 OK\r\nContent-Length: {}\r\n\r\n{}", text.size(), text));
}

inline auto answer(std::string text) {
  return [text = std::move(text)](const Peer& peer) {
    if (!peer.read_request().empty()) peer.write(text);
  };
}

class ScriptedServer {
 public:
  using Script = std::function<void(const Peer&)>;

  explicit ScriptedServer(Script script, std::shared_ptr<tls::ServerContext> tls = nullptr) {
    std::signal(SIGPIPE, SIG_IGN);
    sockaddr_in address{.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}};
    socklen_t size = sizeof address;
    auto* generic = reinterpret_cast<sockaddr*>(&address);
    CHECK(::bind(listener_, generic, size) == 0 && ::listen(listener_, 8) == 0 &&
              ::getsockname(listener_, generic, &size) == 0,
          "cannot listen");
    port_ = ntohs(address.sin_port);
    scheme_ = tls ? "https" : "http";
    thread_ = std::thread([this, script = std::move(script), tls = std::move(tls)] {
      for (int socket; (socket = ::accept(listener_, nullptr, nullptr)) >= 0; ::close(socket)) {
        ++connections_;
        const Peer peer{socket, tls ? *tls->make_ssl() : nullptr};
        if (!tls || (SSL_set_fd(peer.ssl.get(), socket) == 1 && SSL_accept(peer.ssl.get()) == 1))
          script(peer);
      }
    });
  }
  // Waits for the current script, so destroy the clients first.
  ~ScriptedServer() {
    ::shutdown(listener_, SHUT_RDWR);
    thread_.join();
    ::close(listener_);
    ::close(refusing_);
  }

  std::string url(std::string_view host = "127.0.0.1") const {
    return fmt::format("{}://{}:{}", scheme_, host, port_);
  }
  // Binds the same port of another loopback address, without listening. Call it once.
  std::string refusing_address() const {
    const sockaddr_in address{AF_INET, htons(port_), {htonl(INADDR_LOOPBACK + 1)}};
    CHECK(::bind(refusing_, reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0,
          "cannot bind");
    return "127.0.0.2";
  }
  int connections() const { return connections_; }

 private:
  const int listener_ = ::socket(AF_INET, SOCK_STREAM, 0);
  const int refusing_ = ::socket(AF_INET, SOCK_STREAM, 0);
  std::uint16_t port_ = 0;
  std::string scheme_;
  std::atomic<int> connections_ = 0;
  std::thread thread_;
};

}  // namespace warren::http_client
