#include "broker/net/websocket/upgrade.h"

#include <gmock/gmock.h>

namespace warren::net::websocket {
namespace {

// The key is the example in RFC 6455 §1.3.
std::string upgrade_request(std::string_view from = "", std::string_view to = "") {
  std::string request =
      "GET /ws?a=b HTTP/1.1\r\nHost: mq.example:15675\r\nConnection: keep-alive, Upgrade\r\n"
      "Upgrade: WebSocket\r\nSec-WebSocket-Version: 13\r\nSec-WebSocket-Protocol: old, new\r\n"
      "Sec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\nAuthorization: secret\r\n"
      "Origin: https://shop.example\r\n\r\n";
  return request.replace(request.find(from), from.size(), to);
}

const Options strict_options{.subprotocols = {"new", "old"},
                             .requires_subprotocol = true,
                             .allowed_origins = {"https://Shop.example"}};

TEST(WebSocketUpgrade, AcceptsAListedOriginWithThePreferredSubprotocol) {
  const Accepted accepted =
      answer_upgrade(upgrade_request(), strict_options, {.loopback = true}).value();
  EXPECT_THAT(
      accepted.response,
      testing::EndsWith("s3pPLMBiTxaQ9kYGzzhZRbK+xOo=\r\nSec-WebSocket-Protocol: new\r\n\r\n"));
  EXPECT_TRUE(accepted.info.websocket && accepted.info.loopback);
  EXPECT_EQ(accepted.info.http_authorization, "");
}

TEST(WebSocketUpgrade, RefusesWithAnHttpStatus) {
  const std::array<std::string, 3> cases[] = {
      {"/ws", "/wss", "404"},
      {"GET", "PUT", "426"},
      {": 13", ": 8", "426"},
      {", Upgrade", "", "426"},
      {"==", "", "400"},
      {"HTTP", "", "400"},
      {"old, new", "other", "400"},
      {"\r\n\r\n", "\r\n\r\nearly", "400"},
      {"shop.example", "shop.example.test", "403"},
      {"secret", std::string(max_request_bytes, 'x'), "431"},
  };
  for (const auto& [from, to, status] : cases) {
    const auto answer = answer_upgrade(upgrade_request(from, to), strict_options, {});
    ASSERT_FALSE(answer) << from;
    EXPECT_THAT(answer.error().response, testing::StartsWith("HTTP/1.1 " + status)) << from;
  }
}

TEST(WebSocketUpgrade, AForeignPageIsNotLocalAndLacksTheBrowsersCredentials) {
  const auto session = std::make_shared<tls::SessionInfo>();
  session->peer.emplace();
  const std::tuple<const char*, bool, bool> cases[] = {
      {"", true, true},
      {"http://localhost:3000", true, false},
      {"http://[::1]:3000", true, false},
      {"https://mq.example", false, true},
      {"http://127.0.0.1.example", false, false},
      {"null", false, false},
  };
  for (const auto& [origin, is_local, has_credentials] : cases) {
    const auto answer =
        answer_upgrade(upgrade_request("https://shop.example", origin),
                       {.uses_http_authorization = true}, {.loopback = true, .tls = session});
    const ConnectionInfo& info = answer.value().info;
    EXPECT_EQ(info.loopback, is_local) << origin;
    EXPECT_EQ(info.tls->peer.has_value(), has_credentials) << origin;
    EXPECT_EQ(info.http_authorization, has_credentials ? "secret" : "") << origin;
  }
}

}  // namespace
}  // namespace warren::net::websocket
