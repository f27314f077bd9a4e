#include "broker/protocols/http/server.h"

#include <gtest/gtest.h>
#include <unistd.h>

#include <boost/asio/connect.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/local/stream_protocol.hpp>
#include <boost/asio/read.hpp>
#include <boost/asio/write.hpp>
#include <filesystem>
#include <string>

#include "broker/auth/http_basic.h"
#include "broker/config/local_socket.h"
#include "tests/unit/broker/protocols/http/fake_definitions.h"
#include "tests/unit/broker/protocols/http/fake_inspector.h"

namespace warren::http {
namespace {

using boost::asio::ip::tcp;

// Sends `request` and reads until the server closes.
std::string talk(std::uint16_t port, const std::string& request) {
  boost::asio::io_context io;
  tcp::socket socket(io);
  socket.connect({boost::asio::ip::address_v4::loopback(), port});
  boost::asio::write(socket, boost::asio::buffer(request));
  std::string reply;
  boost::system::error_code end;
  boost::asio::read(socket, boost::asio::dynamic_buffer(reply), end);
  return reply;
}

std::string get(std::uint16_t port, const std::string& target) {
  return talk(port, "GET " + target + " HTTP/1.1\r\nHost: h\r\nConnection: close\r\n" +
                        "Authorization: " + auth::format_basic({"guest", "guest"}) + "\r\n\r\n");
}

class ServerTest : public testing::Test {
 protected:
  void listen(ServerOptions options = {.port = 0}) {
    auto made = Server::listen(reactor, inspector, definitions, std::move(options));
    ASSERT_TRUE(made) << made.error();
    server = *std::move(made);
  }
  FakeInspector inspector;
  FakeDefinitions definitions;
  runtime::Reactor reactor{"http"};
  std::unique_ptr<Server> server;
};

TEST_F(ServerTest, ServesOverHttp) {
  listen();
  const std::string reply = get(server->port(), "/api/whoami");
  EXPECT_TRUE(reply.starts_with("HTTP/1.1 200 OK\r\n")) << reply;
  EXPECT_TRUE(reply.contains(R"({"name":"guest","tags":["administrator"])")) << reply;
}

TEST_F(ServerTest, AsksForALogin) {
  listen();
  const std::string reply = talk(server->port(), "GET /api/queues HTTP/1.0\r\n\r\n");
  EXPECT_TRUE(reply.contains(" 401 ")) << reply;
  EXPECT_TRUE(reply.contains("WWW-Authenticate: Basic realm=")) << reply;
}

TEST_F(ServerTest, HeadHasNoBody) {
  listen();
  const std::string reply = talk(
      server->port(), "HEAD /api/warren/ready HTTP/1.1\r\nHost: h\r\nConnection: close\r\n\r\n");
  EXPECT_TRUE(reply.ends_with("\r\n\r\n")) << reply;
}

TEST_F(ServerTest, ClosesOnGarbage) {
  listen();
  EXPECT_EQ(talk(server->port(), "garbage\r\n\r\n"), "");
}

TEST_F(ServerTest, RefusesALargeBodyBeforeItIsSent) {
  listen();
  const std::string head = "POST /api/definitions HTTP/1.1\r\nExpect: 100-continue\r\n";
  const std::string login = "Authorization: " + auth::format_basic({"guest", "guest"}) + "\r\n";
  const auto status = [&](const std::string& request) {
    return talk(server->port(), request).substr(9, 3);
  };
  EXPECT_EQ(status(head + login + "Content-Length: 99999999999\r\n\r\n"), "413");
  EXPECT_EQ(status(head + "Content-Length: 9999999\r\n\r\n"), "401");
  EXPECT_EQ(status("PUT /api/vhosts/v HTTP/1.1\r\nContent-Length: 9999999\r\n\r\n"), "413");
}

TEST_F(ServerTest, RefusesChunksThatGrowTooLarge) {
  listen({.port = 0, .max_body = 8});
  const std::string request =
      "PUT /api/vhosts/v HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n9\r\n123456789\r\n0\r\n\r\n";
  EXPECT_TRUE(talk(server->port(), request).starts_with("HTTP/1.1 413 "));
}

TEST_F(ServerTest, AsksForTheBodyOfAClientThatWaits) {
  listen();
  boost::asio::io_context io;
  tcp::socket socket(io);
  socket.connect({boost::asio::ip::address_v4::loopback(), server->port()});
  const std::string head =
      "PUT /api/vhosts/v HTTP/1.1\r\nExpect: 100-Continue\r\nContent-Length: 2\r\nAuthorization: " +
      auth::format_basic({"guest", "guest"}) + "\r\n\r\n";
  const auto answer_to = [&](const std::string& sent, std::size_t octets) {
    boost::asio::write(socket, boost::asio::buffer(sent));
    std::string answer(octets, 0);
    boost::asio::read(socket, boost::asio::buffer(answer));
    return answer;
  };
  EXPECT_EQ(answer_to(head, 25), "HTTP/1.1 100 Continue\r\n\r\n");
  EXPECT_EQ(answer_to("{}", 12), "HTTP/1.1 201");
}

TEST_F(ServerTest, ANameCannotAddAHeader) {
  listen();
  const std::string reply = get(server->port(), "/api/definitions?download=a%0D%0AEvil:%20b");
  EXPECT_TRUE(reply.contains("filename=a??Evil: b\r\n")) << reply;
}

TEST_F(ServerTest, ServesBelowAPrefixToo) {
  listen({.port = 0, .path_prefix = "/rabbit"});
  for (const char* target : {"/rabbit/api/whoami", "/api/whoami"})
    EXPECT_TRUE(get(server->port(), target).starts_with("HTTP/1.1 200 ")) << target;
}

TEST_F(ServerTest, ClosesIdleConnections) {
  listen({.port = 0, .idle_timeout = Milliseconds(20)});
  EXPECT_EQ(talk(server->port(), "GET /api"), "");
}

TEST_F(ServerTest, AsksForNoLoginAtTheNodesOwnSocket) {
  listen({.tcp = false});
  std::string asked_for = "nothing";
  const std::string folder = testing::TempDir() + "warren_server." + std::to_string(::getpid());
  std::filesystem::create_directories(folder);
  const auto listening = server->listen_locally(folder, [&asked_for](std::string_view vhost) {
    asked_for = vhost;
    return auth::format_basic({"guest", "guest"});
  });
  ASSERT_TRUE(listening) << listening.error();
  const config::LocalSocket place(folder);
  const auto ask = [&place](const std::string& target) {
    boost::asio::io_context io;
    boost::asio::local::stream_protocol::socket socket(io);
    socket.connect(place.address());
    boost::asio::write(
        socket,
        boost::asio::buffer("GET " + target + " HTTP/1.1\r\nHost: h\r\nConnection: close\r\n\r\n"));
    std::string reply;
    boost::system::error_code end;
    boost::asio::read(socket, boost::asio::dynamic_buffer(reply), end);
    return reply;
  };
  EXPECT_TRUE(ask("/api/whoami").contains(R"({"name":"guest","tags":["administrator"])"));
  EXPECT_EQ(asked_for, "");
  EXPECT_TRUE(ask("/api/queues/%2F").contains(" 200 "));
  EXPECT_EQ(asked_for, "/");
  server->stop();
  EXPECT_FALSE(place.exists());
}

TEST_F(ServerTest, IdleConnectionsDoNotShutOutTheNext) {
  listen({.port = 0, .max_connections = 2});
  boost::asio::io_context io;
  std::vector<tcp::socket> idle;
  for (int i = 0; i < 5; ++i) {
    idle.emplace_back(io).connect({boost::asio::ip::address_v4::loopback(), server->port()});
    EXPECT_TRUE(get(server->port(), "/api/whoami").starts_with("HTTP/1.1 200 OK\r\n")) << i;
  }
}

TEST_F(ServerTest, SaysWhyItCannotListen) {
  listen();
  const auto second = Server::listen(reactor, inspector, definitions, {.port = server->port()});
  ASSERT_FALSE(second);
  EXPECT_TRUE(second.error().contains("cannot listen on 127.0.0.1:")) << second.error();
  EXPECT_FALSE(Server::listen(reactor, inspector, definitions, {.host = "256.1.1.1", .port = 0}));
}

TEST_F(ServerTest, StopEndsOpenConnections) {
  listen();
  boost::asio::io_context io;
  tcp::socket socket(io);
  socket.connect({boost::asio::ip::address_v4::loopback(), server->port()});
  get(server->port(), "/api/whoami");  // so that the first connection has been accepted too
  server->stop();
  char octet;
  boost::system::error_code end;
  socket.read_some(boost::asio::buffer(&octet, 1), end);
  EXPECT_TRUE(end);
}

TEST_F(ServerTest, AChangeComesWithItsBodyAndIsAnsweredWithoutOne) {
  listen();
  const auto put = [&](const std::string& body) {
    return talk(server->port(),
                "PUT /api/vhosts/new HTTP/1.1\r\nHost: h\r\nConnection: close\r\n"
                "Authorization: " +
                    auth::format_basic({"guest", "guest"}) +
                    "\r\nContent-Length: " + std::to_string(body.size()) + "\r\n\r\n" + body);
  };
  const std::string made = put(R"({"description":"made over HTTP"})");
  EXPECT_TRUE(made.starts_with("HTTP/1.1 201 Created\r\n")) << made;
  EXPECT_TRUE(made.ends_with("Content-Length: 0\r\n\r\n")) << made;
  const std::string changed = put("");
  EXPECT_TRUE(changed.starts_with("HTTP/1.1 204 No Content\r\n")) << changed;
  EXPECT_FALSE(changed.contains("Content-Length")) << changed;
  EXPECT_TRUE(definitions.catalog()->vhost_exists("new"));
}

}  // namespace
}  // namespace warren::http
