#include <gtest/gtest.h>

#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/write.hpp>
#include <list>

#include "broker/protocols/stream_protocol/codec/chunk.h"
#include "broker/protocols/stream_protocol/codec/publish.h"
#include "broker/records/entries.h"
#include "broker/stream_client/node_pool.h"

namespace warren::stream_client {
namespace {

namespace asio = boost::asio;
namespace codec = stream_protocol;
using asio::ip::tcp;

// A port that behaves like a load balancer: each connection reaches the next of `nodes`.
class FakeListener {
 public:
  explicit FakeListener(asio::io_context& io)
      : acceptor_(io, {asio::ip::address_v4::loopback(), 0}) {
    accept();
  }

  Address address() const { return {"127.0.0.1", acceptor_.local_endpoint().port()}; }
  Uri uri() const { return {.host = "127.0.0.1", .port = address().port, .account = {"u", "p"}}; }

  std::vector<Address> nodes{address_of_nobody};
  std::vector<Address> members;  // of every stream, the leader first
  std::string after_subscribe;
  std::vector<std::string> published;
  std::size_t connections = 0;

  static inline const Address address_of_nobody{"", 0};

 private:
  struct Peer {
    tcp::socket socket;
    Address node;
    std::string input;
    char buffer[4096];
  };

  void accept() {
    acceptor_.async_accept([this](boost::system::error_code error, tcp::socket socket) {
      if (error) return;
      peers_.push_back({std::move(socket), nodes[connections++ % nodes.size()]});
      read(peers_.back());
      accept();
    });
  }

  void read(Peer& peer) {
    peer.socket.async_read_some(asio::buffer(peer.buffer), [this, &peer](auto error, auto count) {
      if (error) return;
      peer.input.append(peer.buffer, count);
      while (const std::size_t bytes = codec::frame_bytes(peer.input)) {
        if (bytes > peer.input.size()) break;
        const std::string whole = peer.input.substr(0, bytes);
        peer.input.erase(0, bytes);
        asio::write(peer.socket, asio::buffer(answer(codec::split_frame(whole), peer.node)), error);
      }
      read(peer);
    });
  }

  std::string answer(const codec::Frame& frame, const Address& node) {
    using codec::Code;
    using enum codec::Key;
    const auto key = static_cast<codec::Key>(frame.key);
    const auto id = codec::WireReader(frame.content).number<std::uint32_t>();
    std::string out;
    if (key == peer_properties) encode(out, codec::PeerPropertiesResponse{id});
    if (key == sasl_handshake) encode(out, codec::SaslHandshakeResponse{id, Code::ok, {"PLAIN"}});
    if (key == sasl_authenticate) {
      const bool is_known = frame.content.ends_with(std::string_view("\0u\0p", 4));
      encode(out, codec::Response{id, is_known ? Code::ok : Code::authentication_failure},
             codec::response(key));
      if (is_known) encode(out, codec::Tune{1000, 0});
    }
    if (key == open)
      encode(out, codec::OpenResponse{id,
                                      Code::ok,
                                      {{"advertised_host", node.host},
                                       {"advertised_port", std::to_string(node.port)}}});
    if (key == close || key == subscribe) encode(out, codec::Response{id}, codec::response(key));
    if (key == subscribe) out += after_subscribe;
    if (key == metadata) encode(out, placement(id));
    if (key == publish) encode(out, confirm(frame));
    return out;
  }

  codec::MetadataResponse placement(std::uint32_t id) const {
    codec::MetadataResponse response{id, {}, {{"s", codec::Code::ok, 0}}};
    for (std::uint16_t i = 0; i < members.size(); ++i) {
      response.brokers.push_back({i, members[i].host, members[i].port});
      if (i > 0) response.streams[0].replicas.push_back(i);
    }
    return response;
  }

  codec::PublishConfirm confirm(const codec::Frame& frame) {
    codec::PublishReader reader(frame);
    codec::PublishConfirm confirm{reader.publisher()};
    for (codec::PublishedEntry entry; reader.next(entry);) {
      confirm.ids.push_back(entry.id);
      published.emplace_back(entry.entry.substr(4));
    }
    EXPECT_TRUE(reader.is_complete());
    return confirm;
  }

  tcp::acceptor acceptor_;
  std::list<Peer> peers_;
};

struct StreamClient : testing::Test {
  // The port stays bound without listening, so a connection to it is refused.
  Address unreachable() {
    tcp::socket& socket =
        bound.emplace_back(io, tcp::endpoint(asio::ip::address_v4::loopback(), 0));
    return {"127.0.0.1", socket.local_endpoint().port()};
  }

  static std::string delivery(std::uint64_t offset, std::string_view data, std::uint32_t checksum) {
    std::string frame;
    codec::encode_deliver_head(frame, {.chunk = {.entries = 1,
                                                 .records = 1,
                                                 .first_offset = offset,
                                                 .checksum = checksum,
                                                 .data_bytes = std::uint32_t(data.size())}});
    return frame.append(data);
  }

  asio::io_context io;
  std::list<tcp::socket> bound;
  FakeListener listener{io};
  BlockingClient client{io, {}};
  const std::chrono::seconds patience{60};
};

TEST_F(StreamClient, ARefusedLoginNamesTheAddressAndTheReason) {
  Uri uri = listener.uri();
  uri.account.password = "wrong";
  const Answer<> opened = client.open(uri);
  ASSERT_FALSE(opened);
  EXPECT_TRUE(opened.error().text.starts_with("127.0.0.1:")) << opened.error().text;
  EXPECT_TRUE(opened.error().text.contains("the login was refused")) << opened.error().text;
}

TEST_F(StreamClient, PublishedMessagesGetRisingIdsAndAreConfirmed) {
  ASSERT_TRUE(client.open(listener.uri()));
  EXPECT_EQ(client.connection().frame_max(), 1000u);
  std::vector<std::uint64_t> confirmed;
  client.set_handlers({.on_confirmed = [&](PublisherId, std::span<const std::uint64_t> ids) {
    confirmed.assign(ids.begin(), ids.end());
  }});
  const std::string_view messages[] = {"first", "", "third"};
  client.connection().publish(PublisherId{3}, 7, messages);
  EXPECT_EQ(client.run_until([&] { return !confirmed.empty(); }, patience), true);
  EXPECT_EQ(confirmed, (std::vector<std::uint64_t>{7, 8, 9}));
  EXPECT_EQ(listener.published, (std::vector<std::string>{"first", "", "third"}));
}

TEST_F(StreamClient, ADamagedChunkIsNotDeliveredAndEndsTheConnection) {
  const std::uint32_t checksum = records::checksum_of("data");
  listener.after_subscribe = delivery(4, "data", checksum) + delivery(5, "date", checksum);
  ASSERT_TRUE(client.open(listener.uri()));
  std::vector<std::uint64_t> offsets;
  client.set_handlers(
      {.on_chunk = [&](SubscriptionId, const Chunk& one) { offsets.push_back(one.first_offset); }});
  ASSERT_TRUE(client.subscribe(SubscriptionId{0}, "s", {}, 2));
  const Answer<bool> ended = client.run_until([] { return false; }, patience);
  ASSERT_FALSE(ended);
  EXPECT_EQ(ended.error().text, "the chunk at offset 5 has a wrong checksum");
  EXPECT_EQ(offsets, std::vector<std::uint64_t>{4});
  EXPECT_FALSE(client.find_nodes("s"));
}

TEST_F(StreamClient, ALeaderIsReachedAtItsAdvertisedAddress) {
  FakeListener leader(io);
  leader.nodes = listener.members = {leader.address()};
  const auto found = connect_to_stream(io, {}, listener.uri(), "s", false);
  ASSERT_TRUE(found) << found.error().text;
  EXPECT_EQ((*found)->connection().advertised(), leader.address());
  EXPECT_EQ((*found)->connection().state(), Connection::State::open);
  EXPECT_EQ(listener.connections, 1u);
}

TEST_F(StreamClient, ALeaderIsReachedThroughALoadBalancerAndItsConnectionIsKept) {
  listener.nodes = {unreachable(), unreachable(), unreachable()};
  listener.members = {listener.nodes[2], listener.nodes[0]};
  NodePool pool(io, {}, listener.uri());
  for (int round = 0; round < 2; ++round) {
    const auto found = pool.find("s", true);
    ASSERT_TRUE(found) << found.error().text;
    EXPECT_TRUE(found->is_leader);
    EXPECT_EQ(found->client->connection().advertised(), listener.nodes[2]);
    EXPECT_EQ(listener.connections, 3u);
  }
}

TEST_F(StreamClient, AReplicaServesIfTheLeaderCannotBeReached) {
  listener.nodes = {unreachable()};
  listener.members = {unreachable(), listener.nodes[0]};
  NodePool pool(io, {}, listener.uri());
  const auto found = pool.find("s", true);
  ASSERT_TRUE(found) << found.error().text;
  EXPECT_FALSE(found->is_leader);
  const auto leader = pool.find("s", false);
  ASSERT_FALSE(leader);
  EXPECT_TRUE(leader.error().text.contains(std::to_string(listener.members[0].port)));
}

}  // namespace
}  // namespace warren::stream_client
