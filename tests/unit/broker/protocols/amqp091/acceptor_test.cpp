#include "broker/protocols/amqp091/acceptor.h"

#include <gmock/gmock.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>

#include "tests/unit/broker/protocols/amqp091/fixture.h"

namespace warren::amqp091 {
namespace {

using testing::HasSubstr;
using testing::StartsWith;

class UnixSocketTest : public FrontendTest {
 protected:
  UnixSocketTest() : path_(testing::TempDir() + "warren-" + std::to_string(::getpid()) + ".sock") {
    settings_.listeners = {Endpoint{path_, 0}};
  }
  ~UnixSocketTest() override { std::filesystem::remove(path_); }

  const std::string path_;
};

TEST_F(UnixSocketTest, ServesClientsAsPeersOfThisMachine) {
  EXPECT_EQ(port(), 0);
  Client client(path_);
  client.open();
  client.declare(1, "q");
  client.publish(1, "", "q", "by no network");
  client.sync(1);
  EXPECT_EQ(ready("q"), 1u);
  Client other(path_);
  other.open();
  const auto all = listings();
  ASSERT_EQ(all.size(), 2u);
  EXPECT_EQ(all[0].host, path_);
  EXPECT_EQ(all[0].peer_host, "localhost");
  EXPECT_THAT(all[0].name, StartsWith("localhost#"));
  EXPECT_NE(all[0].name, all[1].name);
}

TEST_F(UnixSocketTest, APathThatADeadProcessLeftIsTakenOver) {
  boost::asio::io_context io;
  {
    boost::asio::local::stream_protocol::acceptor dead(io, {path_});
  }
  ASSERT_TRUE(std::filesystem::exists(path_));
  port();
  Client(path_).open();
}

TEST_F(UnixSocketTest, AFileIsLeftAlone) {
  std::ofstream(path_) << "settings";
  boost::asio::io_context io;
  EXPECT_FALSE(Acceptor::open(io, {path_, 0}, 1));
  EXPECT_EQ(std::filesystem::file_size(path_), 8u);
}

TEST_F(UnixSocketTest, APathInUseIsLeftAlone) {
  port();
  boost::asio::io_context io;
  const auto second = Acceptor::open(io, {path_, 0}, 1);
  ASSERT_FALSE(second);
  EXPECT_THAT(second.error().text, HasSubstr("cannot listen on " + path_));
  Client(path_).open();
}

TEST_F(UnixSocketTest, ThePathGoesWithItsAcceptor) {
  boost::asio::io_context io;
  auto acceptor = Acceptor::open(io, {path_, 0}, 1);
  ASSERT_TRUE(acceptor);
  ASSERT_TRUE(std::filesystem::exists(path_));
  acceptor->close();
  EXPECT_FALSE(std::filesystem::exists(path_));
}

}  // namespace
}  // namespace warren::amqp091
