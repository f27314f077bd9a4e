#include "broker/protocols/http/server/server.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <unistd.h>

#include <boost/asio/connect.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/local/stream_protocol.hpp>
#include <boost/asio/read.hpp>
#include <boost/asio/write.hpp>
#include <boost/json/parse.hpp>
#include <filesystem>
#include <string>
#include <thread>

#include "broker/auth/http_basic.h"
#include "broker/config/local_socket.h"
#include "tests/unit/broker/protocols/http/fake_context.h"
#include "tests/unit/broker/protocols/http/fake_inspector.h"

namespace warren::http {
namespace {

using boost::asio::ip::tcp;
using testing::AllOf;
using testing::ContainsRegex;
using testing::EndsWith;
using testing::HasSubstr;
using testing::StartsWith;

std::string status_of(const std::string& reply) {
  return reply.size() < 12 ? "none" : reply.substr(9, 3);
}

// Until the server closes.
std::string rest_of(tcp::socket& socket) {
  std::string reply;
  boost::system::error_code end;
  boost::asio::read(socket, boost::asio::dynamic_buffer(reply), end);
  return reply;
}

// Sends `request` and reads until the server closes.
std::string talk(std::uint16_t port, const std::string& request) {
  boost::asio::io_context io;
  tcp::socket socket(io);
  socket.connect({boost::asio::ip::address_v4::loopback(), port});
  boost::asio::write(socket, boost::asio::buffer(request));
  return rest_of(socket);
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
  // Sends an administrator's request, or its start. The socket buffers little of the response.
  tcp::socket begin(const std::string& line, const std::string& fields = "",
                    const std::string& body = "") {
    tcp::socket socket(client_io, tcp::v4());
    socket.set_option(tcp::socket::receive_buffer_size(65536));
    socket.connect({boost::asio::ip::address_v4::loopback(), server->port()});
    boost::asio::write(socket, boost::asio::buffer(line + " HTTP/1.1\r\nConnection: close\r\n" +
                                                   login + fields + "\r\n" + body));
    return socket;
  }
  // Of 4 kB each.
  void add_exchanges(std::size_t count) {
    inspector.exchange_rows.resize(
        count, {.vhost = "/", .arguments = {{"note", "longstr", std::string(4000, 'x')}}});
  }

  const std::string login = "Authorization: " + auth::format_basic({"guest", "guest"}) + "\r\n";
  boost::asio::io_context client_io;
  FakeInspector inspector;
  FakeContext definitions{inspector};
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

TEST_F(ServerTest, AnswersABadRequestWithAStatus) {
  listen();
  const std::string put = "PUT /api/vhosts/v HTTP/1.1\r\n", many(20'000, 'x');
  std::string many_headers;
  for (int i = 0; i < 5000; ++i)
    many_headers += "A: b\r\n";
  const std::vector<std::pair<std::string, std::string>> cases{
      {"garbage\r\n\r\n", "400"},
      {"\x16\x03\x01", "400"},
      {"GET nonsense HTTP/1.1\r\n\r\n", "400"},
      {"GET /api/%zz HTTP/1.1\r\n\r\n", "400"},
      {"GET / HTTP/1.1\r\nno colon\r\n\r\n", "400"},
      {"GET / HTTP/2.0\r\n\r\n", "505"},
      {"GET /" + many + " HTTP/1.1\r\n\r\n", "414"},
      {"GET / HTTP/1.1\r\nCookie: " + many + "\r\n\r\n", "431"},
      {"GET / HTTP/1.1\r\n" + many_headers + "\r\n", "431"},
      {put + "Content-Length: x\r\n\r\n", "400"},
      {put + "Transfer-Encoding: gzip\r\n\r\n", "400"},
      {put + "Transfer-Encoding: gzip, chunked\r\n\r\n", "501"},
      {put + "Transfer-Encoding: chunked\r\n\r\nzz\r\n", "400"},
      {put + "Transfer-Encoding: chunked\r\n\r\n1;" + many, "400"}};
  for (const auto& [request, status] : cases)
    EXPECT_EQ(status_of(talk(server->port(), request)), status) << request.substr(0, 70);
}

TEST_F(ServerTest, AnswersLoadBalancersAtTheRootWithoutALogin) {
  listen({.port = 0, .path_prefix = "/rabbit"});
  const auto ask = [&](const std::string& line) {
    return status_of(talk(server->port(), line + " HTTP/1.0\r\n\r\n"));
  };
  for (const char* line :
       {"GET /", "HEAD /", "OPTIONS /", "OPTIONS *", "GET /?probe", "GET /rabbit/", "\r\nGET /"})
    EXPECT_EQ(ask(line), "200") << line;
  EXPECT_EQ(ask("POST /"), "405");
  EXPECT_EQ(ask("GET /other"), "404");
}

TEST_F(ServerTest, AcceptsAnAbsoluteTargetAndSendsTheDate) {
  listen();
  EXPECT_THAT(
      get(server->port(), "http://broker:15672/api/whoami?a=b"),
      AllOf(HasSubstr(R"("name":"guest")"),
            ContainsRegex(
                "\r\nDate: [A-Z][a-z]{2}, [0-9]{2} [A-Z][a-z]{2} [0-9]{4} [0-9:]{8} GMT\r\n")));
  EXPECT_EQ(status_of(get(server->port(), "HTTP://broker")), "200");
}

TEST_F(ServerTest, AnUploadMayTakeLongerThanTheTimeoutWhileItMakesProgress) {
  listen({.port = 0, .idle_timeout = Milliseconds(1000)});
  tcp::socket socket = begin("PUT /api/vhosts/v", "Content-Length: 32\r\n", "{}");
  for (int i = 0; i < 30; ++i) {
    std::this_thread::sleep_for(Milliseconds(50));
    boost::asio::write(socket, boost::asio::buffer(" ", 1));
  }
  EXPECT_EQ(status_of(rest_of(socket)), "201");
}

// So little that the server's socket is not reported writable meanwhile.
TEST_F(ServerTest, ADownloadMayTakeLongerThanTheTimeoutWhileItMakesProgress) {
  add_exchanges(3000);
  listen({.port = 0, .idle_timeout = Milliseconds(1000)});
  tcp::socket socket = begin("GET /api/exchanges");
  std::string part(16384, 0);
  for (int i = 0; i < 80; ++i) {
    boost::asio::read(socket, boost::asio::buffer(part));
    std::this_thread::sleep_for(Milliseconds(25));
  }
  EXPECT_TRUE(rest_of(socket).ends_with("}]"));
}

TEST_F(ServerTest, AReaderThatStallsLosesItsConnectionAndItsMemory) {
  add_exchanges(3000);
  listen({.port = 0, .memory_budget = 16u << 20, .idle_timeout = Milliseconds(500)});
  tcp::socket stalled = begin("GET /api/exchanges");
  stalled.wait(tcp::socket::wait_read);
  EXPECT_EQ(status_of(get(server->port(), "/api/exchanges")), "200") << "after a wait";
  EXPECT_FALSE(rest_of(stalled).ends_with("}]"));
}

TEST_F(ServerTest, LargeRequestsShareOneBudgetAndSmallOnesPassThem) {
  add_exchanges(3000);
  listen({.port = 0, .memory_budget = 16u << 20, .memory_wait = Milliseconds(30)});
  tcp::socket stalled = begin("GET /api/exchanges");
  stalled.wait(tcp::socket::wait_read);
  EXPECT_THAT(get(server->port(), "/api/exchanges"),
              AllOf(StartsWith("HTTP/1.1 503"), HasSubstr("Retry-After: ")));
  tcp::socket upload = begin("POST /api/definitions", "Content-Length: 9000000\r\n");
  EXPECT_EQ(status_of(rest_of(upload)), "503");
  EXPECT_EQ(status_of(get(server->port(), "/api/exchanges?page=1&page_size=20")), "200");
  EXPECT_TRUE(rest_of(stalled).ends_with("}]"));
}

TEST_F(ServerTest, RefusesABodyWhoseValuesWouldNotFitBeforeParsingIt) {
  listen({.port = 0, .memory_budget = 16u << 20});
  std::string values = "0";
  for (int i = 0; i < 100'000; ++i)
    values += ",0";
  const auto status = [&](const std::string& line, const std::string& body) {
    tcp::socket socket =
        begin(line, "Content-Length: " + std::to_string(body.size()) + "\r\n", body);
    return status_of(rest_of(socket));
  };
  EXPECT_EQ(status("PUT /api/vhosts/v", R"({"x":[)" + values + "]}"), "413");
  EXPECT_EQ(status("POST /api/definitions", R"({"queues":[{"x":[)" + values + "]}]}"), "413");
  EXPECT_EQ(status("PUT /api/vhosts/v", R"({"x":")" + values + "\"}"), "201") << "one string";
}

TEST_F(ServerTest, TheSlowUploadsOfOneUserHoldUpNoOther) {
  for (const char* name : {"slow", "other"})
    definitions.logins[name] = {name, {"management"}};
  listen({.port = 0, .memory_wait = Milliseconds(0)});
  std::vector<tcp::socket> uploads;
  const auto begin_upload = [&](const std::string& user) {
    tcp::socket& socket = uploads.emplace_back(client_io);
    socket.connect({boost::asio::ip::address_v4::loopback(), server->port()});
    boost::asio::write(
        socket,
        boost::asio::buffer(
            "PUT /api/queues/%2F/q HTTP/1.1\r\nExpect: 100-continue\r\nContent-Length: 1000000\r\n"
            "Authorization: " +
            auth::format_basic({user, user}) + "\r\n\r\n"));
    std::string reply(12, 0);
    boost::asio::read(socket, boost::asio::buffer(reply));
    return status_of(reply);
  };
  for (int i = 0; i < 30; ++i)
    EXPECT_EQ(begin_upload("slow"), i < 7 ? "100" : "503") << i;
  EXPECT_EQ(begin_upload("other"), "100");
  tcp::socket import =
      begin("POST /api/definitions", "Expect: 100-continue\r\nContent-Length: 60000000\r\n");
  import.shutdown(tcp::socket::shutdown_send);
  EXPECT_EQ(status_of(rest_of(import)), "100");
  uploads.front().shutdown(tcp::socket::shutdown_send);
  rest_of(uploads.front());
  EXPECT_EQ(begin_upload("slow"), "100") << "an upload that has ended leaves its room";
}

TEST_F(ServerTest, NobodyWithoutALoginReservesMemory) {
  listen();
  EXPECT_EQ(status_of(talk(server->port(),
                           "PUT /api/vhosts/v HTTP/1.1\r\nContent-Length: 900000\r\n\r\n")),
            "401");
}

TEST_F(ServerTest, ALongListingOfQueuesIsChunkedAndTheSameAsInOneBatch) {
  for (int i = 0; i < 50; ++i)
    inspector.queue_rows.push_back(
        {.vhost = "/", .name = "q" + std::to_string(i), .id = QueueId(i * 7 % 50)});
  listen();
  for (const std::string query :
       {"", "?sort=warren_id&sort_reverse=true&name=1", "?page=2&page_size=9&sort=warren_id",
        "?page=1&pagination=false"}) {
    const auto body = [&](std::size_t batch_size) {
      inspector.batch_size = batch_size;
      const std::string reply =
          talk(server->port(), "GET /api/queues" + query + " HTTP/1.0\r\n" + login + "\r\n");
      EXPECT_EQ(reply.contains("Content-Length"), batch_size == 50) << query;
      return boost::json::parse(reply.substr(reply.find("\r\n\r\n")));
    };
    EXPECT_EQ(body(4), body(50)) << query;
  }
  inspector.batch_size = 4;
  EXPECT_THAT(get(server->port(), "/api/queues"),
              AllOf(HasSubstr("Transfer-Encoding: chunked\r\n"), EndsWith("}]\r\n0\r\n\r\n")));
}

TEST_F(ServerTest, ALongExportHasItsLength) {
  for (int i = 0; i < 300; ++i)
    definitions.apply(catalog::PutVhost{"v" + std::to_string(i), std::string(1000, 'd')});
  listen();
  const std::string reply = get(server->port(), "/api/definitions");
  const std::string body = reply.substr(reply.find("\r\n\r\n") + 4);
  EXPECT_TRUE(reply.contains("Content-Length: " + std::to_string(body.size()) + "\r\n"));
  EXPECT_EQ(boost::json::parse(body).at("vhosts").as_array().size(), 301u);
}

TEST_F(ServerTest, RefusesALargeBodyBeforeItIsSent) {
  listen();
  const std::string head = "POST /api/definitions HTTP/1.1\r\nExpect: 100-continue\r\n";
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
  const auto answer_to = [&](const std::string& sent, std::size_t bytes) {
    boost::asio::write(socket, boost::asio::buffer(sent));
    std::string answer(bytes, 0);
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
  EXPECT_EQ(talk(server->port(), ""), "");
  EXPECT_EQ(status_of(talk(server->port(), "GET /api")), "408");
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
  char byte;
  boost::system::error_code end;
  socket.read_some(boost::asio::buffer(&byte, 1), end);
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
