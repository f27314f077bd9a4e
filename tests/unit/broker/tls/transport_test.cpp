#include "broker/tls/transport.h"

#include <gtest/gtest.h>
#include <openssl/pem.h>
#include <sys/socket.h>

#include <boost/asio/io_context.hpp>
#include <random>
#include <vector>

#include "broker/tls/context.h"
#include "broker/tls/handles.h"
#include "broker/tls/handshake.h"

namespace warren::tls {
namespace {

namespace asio = boost::asio;

Material self_signed_material() {
  const Handle<EVP_PKEY> key(EVP_PKEY_Q_keygen(nullptr, nullptr, "ED25519"));
  const Handle<X509> own(X509_new());
  X509_gmtime_adj(X509_getm_notBefore(own.get()), 0);
  X509_gmtime_adj(X509_getm_notAfter(own.get()), 3600);
  X509_set_pubkey(own.get(), key.get());
  X509_sign(own.get(), key.get(), nullptr);
  return {.chain_pem = bio_output([&](BIO* out) { PEM_write_bio_X509(out, own.get()); }),
          .key_pem = bio_output([&](BIO* out) {
            PEM_write_bio_PrivateKey(out, key.get(), nullptr, nullptr, 0, nullptr, nullptr);
          }),
          .chain = {describe(*own, "memory")}};
}

class TransportTest : public testing::Test {
 protected:
  void SetUp() override {
    int ends[2];
    ASSERT_EQ(::socketpair(AF_UNIX, SOCK_STREAM, 0, ends), 0);
    server_.socket().assign({AF_UNIX, 0}, ends[0]);
    client_.socket().assign({AF_UNIX, 0}, ends[1]);
    const auto context = std::make_shared<ServerContext>(config::TlsOptions(), Milliseconds(30000));
    ASSERT_TRUE(context->load("", self_signed_material()).has_value());
    const auto done = [](const HandshakeResult& result) {
      ASSERT_TRUE(result.has_value()) << result.error().text;
    };
    async_accept(server_, context, done);
    async_connect(client_, {.verify_peer = false}, "host", ComputeOn::pool, done);
    io_.run();
    io_.restart();
  }

  std::string read(std::size_t limit) {
    std::string bytes(limit, '\0');
    bytes.resize(server_.try_read(asio::buffer(bytes), error_));
    return bytes;
  }
  std::size_t write(std::string_view bytes) {
    return client_.try_write(asio::buffer(bytes), error_);
  }

  asio::io_context io_;
  Transport server_{Transport::Socket(io_)}, client_{Transport::Socket(io_)};
  Transport::ErrorCode error_;
};

TEST_F(TransportTest, SmallPiecesFillWholeRecords) {
  const std::string piece(1024, 'x');
  const std::vector<asio::const_buffer> pieces(32, asio::buffer(piece));
  EXPECT_EQ(client_.try_write(pieces, error_), 32768u);
  constexpr std::size_t record_overhead = 22;
  EXPECT_EQ(server_.socket().available(), 32768 + 2 * record_overhead);
}

TEST_F(TransportTest, PartialReadsAndWritesLoseNoByte) {
  client_.socket().set_option(asio::socket_base::send_buffer_size(20000));
  std::mt19937 random(1);
  const auto any_size = [&] { return 1 + random() % (1u << random() % 19); };
  std::string sent(4 << 20, '\0'), received;
  for (char& byte : sent)
    byte = static_cast<char>(random());
  for (std::string_view rest = sent; !rest.empty();) {
    if (random() % 2 == 0)
      rest.remove_prefix(write(rest.substr(0, any_size())));
    else
      received += read(any_size());
    ASSERT_TRUE(!error_ || error_ == asio::error::would_block) << error_.message();
  }
  client_.shutdown_send();
  while (!error_ || error_ == asio::error::would_block)
    received += read(any_size());
  EXPECT_EQ(error_, asio::error::eof);
  EXPECT_TRUE(received == sent);
}

TEST_F(TransportTest, AWaitEndsForBytesThatHaveLeftTheSocket) {
  write("ab");
  EXPECT_EQ(read(1), "a");
  std::string rest;
  server_.async_wait(Transport::Socket::wait_read, [&](Transport::ErrorCode) { rest = read(9); });
  io_.poll();
  EXPECT_EQ(rest, "b");
}

TEST_F(TransportTest, AnInterruptedReadLeavesTheStreamUsable) {
  char room[8];
  server_.async_read_some(asio::buffer(room),
                          [&](Transport::ErrorCode error, std::size_t) { error_ = error; });
  server_.interrupt();
  io_.poll();
  EXPECT_EQ(error_, asio::error::operation_aborted);
  write("ab");
  EXPECT_EQ(read(9), "ab");
}

}  // namespace
}  // namespace warren::tls
