#include "broker/http_client/http_client.h"

#include <gmock/gmock.h>
#include <netdb.h>

#include <cstdlib>
#include <latch>

#include "tests/unit/broker/http_client/scripted_server.h"

namespace {
std::latch lookups_began{2}, lookups_may_end{1};
}

// Replaces the system's resolver in this program, so no test asks a name server.
extern "C" int getaddrinfo(const char* host, const char*, const addrinfo*, addrinfo**) {
  if (std::string_view(host) == "hangs.test") {
    lookups_began.count_down();
    lookups_may_end.wait();
  }
  return EAI_NONAME;
}

namespace warren::http_client {
namespace {

using testing::EndsWith;
using testing::HasSubstr;
using testing::Not;
using testing::StartsWith;
using Kind = Failure::Kind;

std::string body_of(const Outcome& outcome) {
  EXPECT_TRUE(outcome.has_value()) << outcome.error().text;
  return outcome ? outcome->body : "";
}

std::optional<Kind> kind_of(const Outcome& outcome) {
  return outcome ? std::nullopt : std::optional(outcome.error().kind);
}

void stay_silent(const Peer& peer) {
  peer.wait_for_close();
}

TEST(HttpClient, SendsThePathAndTheHeadersAsTheyAre) {
  const ScriptedServer server(echo);
  const std::string sent =
      body_of(Client().send({"DELETE", server.url() + "/a/../b%2Fc%3a?d=%2F", {{"X-One", "1 2"}}}));
  EXPECT_THAT(sent, StartsWith("DELETE /a/../b%2Fc%3a?d=%2F HTTP/1.1\r\n"));
  EXPECT_THAT(sent, HasSubstr("\r\nX-One: 1 2\r\n"));
  EXPECT_THAT(sent, HasSubstr("\r\nUser-Agent: Warren\r\n"));
}

TEST(HttpClient, SendsABinaryBodyOfAnySize) {
  const ScriptedServer server(echo);
  for (const std::size_t size : {0, 3, 4 << 20}) {
    const std::string body(size, '\0');
    const std::string sent = body_of(Client().send(
        {.method = "PUT", .url = server.url(), .body = body, .max_response_bytes = 5 << 20}));
    EXPECT_TRUE(sent.starts_with("PUT / ") && sent.ends_with("\r\n\r\n" + body)) << size;
    EXPECT_TRUE(sent.contains(fmt::format("Content-Length: {}\r\n", size))) << size;
    EXPECT_TRUE(sent.contains("Content-Type: application/octet-stream\r\n")) << size;
  }
}

TEST(HttpClient, ReturnsTheFinalHeadersAndFollowsNoRedirect) {
  const ScriptedServer server(
      answer("HTTP/1.1 103 Early Hints\r\nLink: </a>\r\n\r\n"
             "HTTP/1.1 307 Moved\r\nLOCATION:  /b \r\n\r\nmoved"));
  const Outcome response = Client().send({.url = server.url()});
  ASSERT_EQ(body_of(response), "moved");
  EXPECT_EQ(response->status, 307u);
  EXPECT_EQ(response->header("location"), "/b");
  EXPECT_EQ(response->header("link"), std::nullopt);
  EXPECT_EQ(server.connections(), 1);
}

TEST(HttpClient, AHeadRequestExpectsNoBody) {
  const ScriptedServer server(answer("HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\n"));
  const Outcome response = Client().send({"HEAD", server.url()});
  ASSERT_TRUE(response.has_value()) << response.error().text;
  EXPECT_EQ(response->header("content-length"), "9");
}

TEST(HttpClient, KeepsAConnection) {
  const ScriptedServer server(echo);
  Client client;
  EXPECT_THAT(body_of(client.send({"POST", server.url(), {}, "form"})), EndsWith("form"));
  EXPECT_THAT(body_of(client.send({"GET", server.url()})), EndsWith("\r\n\r\n"));
  EXPECT_EQ(server.connections(), 1);
}

TEST(HttpClient, RepeatsARequestIfTheKeptConnectionIsClosed) {
  const ScriptedServer server([](const Peer& peer) {
    answer("HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok")(peer);
    peer.read_request();
  });
  Client client;
  for (int i = 0; i < 2; ++i)
    EXPECT_EQ(body_of(client.send({"PUT", server.url(), {}, "object"})), "ok");
  EXPECT_EQ(server.connections(), 2);
}

TEST(HttpClient, ATruncatedBodyIsAFailure) {
  const ScriptedServer server(answer("HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\nallow"));
  EXPECT_EQ(kind_of(Client().send({.url = server.url()})), Kind::transfer);
}

TEST(HttpClient, BoundsTheBodyWhetherOrNotItsLengthIsAnnounced) {
  for (const std::string header : {"", "Content-Length: 5\r\n"}) {
    const ScriptedServer server(answer("HTTP/1.1 200 OK\r\n" + header + "\r\n12345"));
    EXPECT_EQ(body_of(Client().send({.url = server.url(), .max_response_bytes = 5})), "12345");
    EXPECT_EQ(kind_of(Client().send({.url = server.url(), .max_response_bytes = 4})),
              Kind::too_large);
  }
}

TEST(HttpClient, BoundsTheSumOfTheHeaders) {
  const std::string header = "A: " + std::string(40'000, 'x') + "\r\n";
  const ScriptedServer server(answer("HTTP/1.1 200 OK\r\n" + header + header + "\r\n"));
  const Outcome response = Client().send({.url = server.url()});
  ASSERT_EQ(kind_of(response), Kind::too_large);
  EXPECT_THAT(response.error().text, HasSubstr("header limit"));
}

TEST(HttpClient, ASilentServerTimesOut) {
  const ScriptedServer server(stay_silent);
  for (const Milliseconds timeout : {Milliseconds(50), Milliseconds(0)})
    EXPECT_EQ(kind_of(Client().send({.url = server.url(), .timeout = timeout})), Kind::timeout);
}

TEST(HttpClient, AStalledTransferEndsBeforeItsTimeout) {
  const ScriptedServer server(stay_silent);
  const Request request{
      .url = server.url(), .timeout = std::chrono::hours(1), .stall_timeout = Milliseconds(1)};
  EXPECT_EQ(kind_of(Client().send(request)), Kind::timeout);
}

TEST(HttpClient, AnotherThreadCancelsATransferAndTheClientStaysUsable) {
  std::stop_source source;
  const ScriptedServer server([&](const Peer& peer) {
    if (source.stop_requested()) return echo(peer);
    peer.read_request();
    source.request_stop();
    peer.wait_for_close();
  });
  Client client;
  const Request request{.url = server.url()};
  EXPECT_EQ(kind_of(client.send(request, source.get_token())), Kind::cancelled);
  EXPECT_EQ(kind_of(client.send(request, source.get_token())), Kind::cancelled);
  EXPECT_THAT(body_of(client.send(request)), StartsWith("GET / "));
  EXPECT_EQ(server.connections(), 2);
}

TEST(HttpClient, NeitherATimeoutNorAStopWaitsForALookup) {
  EXPECT_EQ(kind_of(Client().send({.url = "http://hangs.test", .timeout = Milliseconds(500)})),
            Kind::timeout);
  std::stop_source source;
  const std::jthread stopper([&] {
    lookups_began.wait();
    source.request_stop();
  });
  EXPECT_EQ(kind_of(Client().send({.url = "http://hangs.test"}, source.get_token())),
            Kind::cancelled);
  lookups_may_end.count_down();
}

TEST(HttpClient, TriesTheGivenAddressesInsteadOfALookup) {
  const ScriptedServer server(echo);
  Request request{.url = server.url("unknown.test")};
  EXPECT_EQ(kind_of(Client().send(request)), Kind::resolve);
  request.addresses = {server.refusing_address(), "127.0.0.1"};
  EXPECT_THAT(body_of(Client().send(request)), HasSubstr("Host: unknown.test:"));
}

TEST(HttpClient, NamesTheReasonOfAFailedConnection) {
  const ScriptedServer server(echo);
  const Outcome response = Client().send({.url = server.url(server.refusing_address())});
  ASSERT_EQ(kind_of(response), Kind::connect);
  EXPECT_EQ(response.error().text, "Connection refused");
}

TEST(HttpClient, UsesTheProxyVariablesOnlyOnRequest) {
  const ScriptedServer server(answer("HTTP/1.1 200 OK\r\n\r\ndirect")), proxy(echo);
  ::unsetenv("no_proxy");
  ::unsetenv("NO_PROXY");
  ::setenv("http_proxy", proxy.url().c_str(), 1);
  const Request request{.url = server.url()};
  EXPECT_EQ(body_of(Client().send(request)), "direct");
  EXPECT_THAT(body_of(Client({.use_proxy_variables = true}).send(request)),
              StartsWith("GET " + server.url()));
  ::setenv("http_proxy", "http://user:secret@bad host", 1);
  const Outcome response = Client({.use_proxy_variables = true}).send(request);
  ::unsetenv("http_proxy");
  ASSERT_FALSE(response.has_value());
  EXPECT_THAT(response.error().text, Not(HasSubstr("secret")));
}

TEST(HttpClient, RefusesOtherSchemesAndLineBreaks) {
  const ScriptedServer server(echo);
  const std::string url = server.url(), authority = url.substr(url.find("//") + 2);
  const Request requests[] = {{.url = "file://" + testing::TempDir() + "no-such-file"},
                              {.url = "ftp://" + authority},
                              {.url = authority},
                              {.url = "http://user:secret@" + authority},
                              {.url = url + "/\r\nA: 1"},
                              {.url = url, .headers = {{"A", "1\r\nB: 2"}}},
                              {.url = url, .headers = {{"A", ""}}},
                              {.url = url, .signing = AwsSigning{"region", "s3", "id\n", "key"}}};
  for (const Request& request : requests)
    EXPECT_EQ(kind_of(Client().send(request)), Kind::invalid) << request.url;
  EXPECT_EQ(server.connections(), 0);
}

// The example "GET Object" of Amazon S3's documentation of Signature Version 4.
TEST(HttpClient, SignsAsAmazonDoes) {
  const ScriptedServer server(echo);
  const Request request{
      .url = server.url() + "/test.txt",
      .headers = {{"Host", "examplebucket.s3.amazonaws.com"},
                  {"Range", "bytes=0-9"},
                  {"x-amz-content-sha256",
                   "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855"},
                  {"x-amz-date", "20130524T000000Z"}},
      .signing = AwsSigning{"us-east-1", "s3", "AKIAIOSFODNN7EXAMPLE",
                            "wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY"}};
  EXPECT_THAT(body_of(Client().send(request)),
              HasSubstr("=f0e8bdb87c964420e857bd35b5d6ed310bd44f0170aba48dd91039c6036bdb41\r\n"));
}

}  // namespace
}  // namespace warren::http_client
