#include "broker/http_client/tls_setup.h"

#include <gmock/gmock.h>

#include <filesystem>
#include <fstream>

#include "broker/http_client/http_client.h"
#include "broker/tls/authority.h"
#include "tests/unit/broker/http_client/scripted_server.h"

namespace warren::http_client {
namespace {

using testing::HasSubstr;

// Answers with the server name and the TLS version, and closes without close_notify.
void describe_handshake(const Peer& peer) {
  const char* name = SSL_get_servername(peer.ssl.get(), TLSEXT_NAMETYPE_host_name);
  answer(fmt::format("HTTP/1.1 200 OK\r\n\r\n{} {}", name != nullptr ? name : "none",
                     SSL_get_version(peer.ssl.get())))(peer);
}

class TlsSetupTest : public testing::Test {
 protected:
  TlsSetupTest() { std::filesystem::create_directories(folder_); }
  ~TlsSetupTest() override { std::filesystem::remove_all(folder_); }

  std::string write(const std::string& name, const std::string& text) const {
    std::ofstream(folder_ + name) << text;
    return folder_ + name;
  }
  tls::Files issue(const std::string& name, tls::Purpose purpose,
                   std::vector<std::string> hosts = {}) const {
    const tls::PemPair pair =
        *tls::issue_certificate(authority_, {purpose, name, std::move(hosts), 1});
    return {write(name + ".pem", pair.certificate), write(name + ".key", pair.key), "",
            cacertfile_};
  }
  std::shared_ptr<tls::ServerContext> context_for(std::vector<std::string> hosts,
                                                  const config::TlsOptions& options = {}) const {
    auto context = std::make_shared<tls::ServerContext>(options, Milliseconds(30'000));
    const tls::Files files = issue("server", tls::Purpose::server, std::move(hosts));
    EXPECT_TRUE(context->load("", *tls::read_material(files)).has_value());
    return context;
  }
  // The body, or the text of the failure.
  std::string get(const std::string& url) const {
    const Outcome outcome = Client({options_}).send({.url = url, .addresses = {"127.0.0.1"}});
    return outcome ? outcome->body : outcome.error().text;
  }

  const std::string folder_ = fmt::format("{}tls_setup_{}/", testing::TempDir(), ::getpid());
  const tls::PemPair authority_ = *tls::create_authority("test", 1);
  const std::string cacertfile_ = folder_ + "ca.pem";
  tls::ClientOptions options_{.cacertfile = cacertfile_};

 private:
  void SetUp() override { write("ca.pem", authority_.certificate); }
};

TEST_F(TlsSetupTest, TheCertificateMustNameTheHost) {
  const ScriptedServer server(describe_handshake, context_for({"a.test"}));
  EXPECT_EQ(get(server.url("a.test")), "a.test TLSv1.3");
  EXPECT_EQ(get(server.url("b.test")),
            "TLS handshake failed: certificate verify failed: hostname mismatch");
  EXPECT_THAT(get(server.url()), HasSubstr("IP address mismatch"));
  options_.verify_host_name = false;
  EXPECT_EQ(get(server.url("b.test")), "b.test TLSv1.3");
}

TEST_F(TlsSetupTest, AServerNameReplacesTheHost) {
  const ScriptedServer server(describe_handshake, context_for({"a.test", "127.0.0.1"}));
  EXPECT_EQ(get(server.url()), "none TLSv1.3");
  options_.server_name = "a.test";
  EXPECT_EQ(get(server.url()), "a.test TLSv1.3");
  EXPECT_EQ(get(server.url("b.test")), "a.test TLSv1.3");
  options_.server_name = "b.test";
  EXPECT_THAT(get(server.url("a.test")), HasSubstr("hostname mismatch"));
}

TEST_F(TlsSetupTest, TheChainMustEndAtATrustedRoot) {
  const ScriptedServer server(describe_handshake, context_for({"127.0.0.1"}));
  for (const std::string& cacertfile : {std::string(), folder_ + "server.pem"}) {
    options_.cacertfile = cacertfile;
    EXPECT_THAT(get(server.url()), HasSubstr("its root CA must be in cacertfile")) << cacertfile;
  }
  options_.verify_peer = false;
  EXPECT_EQ(get(server.url("b.test")), "b.test TLSv1.3");
}

TEST_F(TlsSetupTest, ANewConnectionReadsAChangedFile) {
  const ScriptedServer server(describe_handshake, context_for({"127.0.0.1"}));
  Client client({options_});
  EXPECT_TRUE(client.send({.url = server.url()}).has_value());
  write("ca.pem", tls::create_authority("another name", 1)->certificate);
  Outcome outcome = client.send({.url = server.url()});
  ASSERT_FALSE(outcome.has_value());
  EXPECT_EQ(outcome.error().kind, Failure::Kind::tls);
  std::filesystem::remove(cacertfile_);
  outcome = client.send({.url = server.url()});
  ASSERT_FALSE(outcome.has_value());
  EXPECT_EQ(outcome.error().kind, Failure::Kind::invalid);
  EXPECT_THAT(outcome.error().text, HasSubstr(cacertfile_));
}

TEST_F(TlsSetupTest, SendsTheClientsCertificate) {
  config::TlsOptions mutual;
  mutual.verify = "verify_peer";
  mutual.fail_if_no_peer_cert = true;
  const ScriptedServer server(describe_handshake, context_for({"127.0.0.1"}, mutual));
  EXPECT_NE(get(server.url()), "none TLSv1.3");
  const tls::Files own = issue("client", tls::Purpose::client);
  options_.certfile = own.certfile;
  options_.keyfile = own.keyfile;
  EXPECT_EQ(get(server.url()), "none TLSv1.3");
}

TEST_F(TlsSetupTest, UsesOnlyTheAllowedVersions) {
  const ScriptedServer server(describe_handshake, context_for({"127.0.0.1"}));
  options_.allow_tls13 = false;
  EXPECT_EQ(get(server.url()), "none TLSv1.2");
}

TEST_F(TlsSetupTest, KeepsAConnection) {
  const ScriptedServer server(echo, context_for({"127.0.0.1"}));
  Client client({options_});
  for (int i = 0; i < 2; ++i)
    EXPECT_TRUE(client.send({.url = server.url()}).has_value());
  EXPECT_EQ(server.connections(), 1);
}

TEST_F(TlsSetupTest, NoticesAServerWithoutTls) {
  const ScriptedServer server([](const Peer& peer) {
    peer.write("HTTP/1.1 400 Bad Request\r\n\r\n");
    peer.wait_for_close();
  });
  EXPECT_THAT(get("https" + server.url().substr(4)), HasSubstr("does not use TLS on this port"));
}

}  // namespace
}  // namespace warren::http_client
