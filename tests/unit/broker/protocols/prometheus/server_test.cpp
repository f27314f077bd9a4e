#include "broker/protocols/prometheus/server.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/read.hpp>
#include <boost/asio/write.hpp>

namespace warren::prometheus {
namespace {

namespace asio = boost::asio;
using asio::ip::tcp;
using testing::EndsWith;
using testing::HasSubstr;
using testing::Not;
using testing::StartsWith;

class MetricsServer : public testing::Test {
 protected:
  void start(const Source& source, Milliseconds patience = Milliseconds(30'000)) {
    ServerOptions options;
    options.patience = patience;
    options.page_time = page_time_;
    port_ = listen(reactor_, options, source).value();
  }
  // Its page by object is far more than a socket takes unread.
  void start_with_many_queues(Milliseconds patience = Milliseconds(30'000)) {
    queue_.name.assign(200, 'q');
    const auto source = [this](const Scrape&, const std::function<void(Readings)>& done) {
      Readings readings;
      readings.queues.resize(10'000, {&queue_});
      done(std::move(readings));
    };
    start(source, patience);
  }

  tcp::socket send(const std::string& request) {
    tcp::socket socket(io_);
    socket.connect({asio::ip::address_v4::loopback(), port_});
    asio::write(socket, asio::buffer(request));
    return socket;
  }
  static std::string rest_of(tcp::socket socket) {
    std::string all;
    boost::system::error_code ended;
    asio::read(socket, asio::dynamic_buffer(all), ended);
    return all;
  }
  std::string ask(const std::string& line) {
    return rest_of(send(line + " HTTP/1.1\r\nConnection: close\r\n\r\n"));
  }
  tcp::socket begin_long_page() {
    tcp::socket socket = send("GET /metrics/per-object HTTP/1.1\r\n\r\n");
    socket.wait(tcp::socket::wait_read);
    return socket;
  }

  Milliseconds page_time_ = ServerOptions().page_time;
  catalog::QueueInfo queue_;
  asio::io_context io_;
  runtime::Reactor reactor_{"metrics"};
  std::uint16_t port_ = 0;
};

TEST_F(MetricsServer, SaysWhatIsWrongWithARequest) {
  start_with_many_queues();
  EXPECT_THAT(ask("GET /other"), AllOf(StartsWith("HTTP/1.1 404"), HasSubstr("are at /metrics")));
  EXPECT_THAT(ask("POST /metrics"), StartsWith("HTTP/1.1 405"));
  EXPECT_THAT(ask("HEAD /metrics"), AllOf(StartsWith("HTTP/1.1 204"), EndsWith("\r\n\r\n")));
  EXPECT_THAT(ask("\x01"), StartsWith("HTTP/1.1 400"));
  EXPECT_THAT(ask("GET /metrics?" + std::string(20'000, 'x')), StartsWith("HTTP/1.1 414"));
}

TEST_F(MetricsServer, AnswersLoadBalancersAndProxies) {
  start_with_many_queues();
  for (const char* line :
       {"GET /", "HEAD /", "OPTIONS /", "OPTIONS /metrics", "GET http://broker/metrics"})
    EXPECT_THAT(ask(line), AllOf(StartsWith("HTTP/1.1 200"), HasSubstr("\r\nDate: "))) << line;
}

TEST_F(MetricsServer, AnOverduePageIsCutOnlyForAScrapeThatWaits) {
  page_time_ = Milliseconds(0);
  start_with_many_queues();
  EXPECT_THAT(ask("GET /metrics/per-object"), EndsWith("\r\n0\r\n\r\n"));
  tcp::socket first = begin_long_page();
  const tcp::socket second = begin_long_page();
  EXPECT_THAT(ask("GET /metrics/per-object"), EndsWith("\r\n0\r\n\r\n"));
  EXPECT_THAT(rest_of(std::move(first)), Not(EndsWith("\r\n0\r\n\r\n")));
}

TEST_F(MetricsServer, AnswersOneRequestAfterAnotherAndOldClientsWithoutChunks) {
  start_with_many_queues();
  const std::string both =
      rest_of(send("GET /metrics HTTP/1.1\r\n\r\nGET /metrics HTTP/1.0\r\n\r\n"));
  const std::size_t second = both.find("\n\r\n0\r\n\r\nHTTP/1.1 200");
  ASSERT_NE(second, std::string::npos);
  const std::string end_of_page = both.substr(second - 19, 20);
  EXPECT_THAT(both.substr(second), AllOf(Not(HasSubstr("chunked")), EndsWith(end_of_page)));
}

TEST_F(MetricsServer, IdleConnectionsShutNobodyOut) {
  start_with_many_queues();
  std::vector<tcp::socket> idle;
  for (int i = 0; i < 100; ++i)
    idle.push_back(send("GET /met"));
  EXPECT_THAT(ask("GET /metrics"), HasSubstr("\nrabbitmq_queues 10000\n"));
  EXPECT_EQ(rest_of(std::move(idle.front())), "");
}

TEST_F(MetricsServer, ReadersThatStallDoNotKeepTheSumsFromAnybody) {
  start_with_many_queues();
  const tcp::socket first = begin_long_page(), second = begin_long_page();
  tcp::socket third = send("GET /metrics/per-object HTTP/1.1\r\n\r\n");
  EXPECT_THAT(ask("GET /metrics"), StartsWith("HTTP/1.1 200"));
  EXPECT_EQ(third.available(), 0u);
}

TEST_F(MetricsServer, AReaderThatStallsLosesItsConnection) {
  start_with_many_queues(Milliseconds(100));
  tcp::socket stalled = begin_long_page();
  while (reactor_.running_coroutines() > 0)
    std::this_thread::sleep_for(Milliseconds(5));
  EXPECT_THAT(rest_of(std::move(stalled)), Not(EndsWith("\r\n0\r\n\r\n")));
}

TEST_F(MetricsServer, ReadingsThatDoNotComeAreNotAskedForWithoutEnd) {
  const auto asked = std::make_shared<std::vector<std::function<void(Readings)>>>();
  start([asked](const Scrape&, auto done) { asked->push_back(std::move(done)); }, Milliseconds(30));
  for (int i = 0; i < 4; ++i)
    EXPECT_THAT(ask("GET /metrics"), StartsWith("HTTP/1.1 503"));
  reactor_.stop();
  EXPECT_EQ(asked->size(), 2u);
}

}  // namespace
}  // namespace warren::prometheus
