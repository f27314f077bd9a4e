// Logins and permission checks that complete later, as an AMQP client sees them.
#include "broker/service/access/login.h"

#include "broker/runtime/system_clock.h"
#include "tests/unit/broker/protocols/amqp091/fixture.h"

namespace warren::amqp091 {
namespace {

class ExternalUser : public FrontendTest {
 protected:
  static void begin_login(Client& client, const std::string& user = "ext") {
    client.start();
    client.send(0, Client::plain(user, "external"));
  }
  static void begin_open(Client& client, const std::string& vhost) {
    client.send(0, amqp::ConnectionTuneOk{2047, 131072, 0});
    client.send(0, amqp::ConnectionOpen{vhost});
  }
  void open(Client& client, const std::string& user = "ext") {
    begin_login(client, user);
    directory_->answer();
    client.expect<amqp::ConnectionTune>(0);
    begin_open(client, "/");
    directory_->answer();
    client.expect<amqp::ConnectionOpenOk>(0);
    client.open_channel(1);
  }
};

TEST_F(ExternalUser, ASlowBackendDelaysOnlyItsOwnLogins) {
  Client slow(port()), other(port());
  begin_login(slow);
  directory_->await_request();
  other.open();
  EXPECT_FALSE(slow.read_frame(50));
  EXPECT_EQ(directory_->answer(), "login ext");
  slow.expect<amqp::ConnectionTune>(0);
}

TEST_F(ExternalUser, PipelinedFramesWaitForTheLoginAndTheVhost) {
  Client client(port());
  begin_login(client);
  begin_open(client, "/");
  client.send(1, amqp::ChannelOpen{});
  EXPECT_EQ(directory_->answer(), "login ext");
  EXPECT_EQ(directory_->answer(), "/");
  client.expect<amqp::ConnectionTune>(0);
  client.expect<amqp::ConnectionOpenOk>(0);
  client.expect<amqp::ChannelOpenOk>(1);
}

TEST_F(ExternalUser, AnAnswerAfterTheHandshakeTimeoutIsIgnored) {
  settings_.handshake_timeout = Milliseconds(200);
  Client client(port());
  begin_login(client);
  EXPECT_TRUE(client.closed_by_peer());
  directory_->answer();
  EXPECT_TRUE(listings().empty());
}

TEST_F(ExternalUser, TheConnectionEndsWhenTheCredentialsExpire) {
  directory_->expires_at_ms = runtime::wall_ms_now() + 1000;
  Client client(port());
  open(client);
  client.expect_end(320, "CONNECTION_FORCED - credential expired");
}

TEST_F(ExternalUser, TheCatalogsPermissionsOfTheSameNameDoNotApply) {
  Client client(port());
  open(client, "guest");
  client.send(1, amqp::QueueDeclare{.queue = "forbidden"});
  EXPECT_EQ(directory_->answer(), "forbidden");
  client.expect_close(1, 403,
                      "ACCESS_REFUSED - configure access to queue 'forbidden' in vhost '/' refused "
                      "for user 'guest'");
}

TEST_F(ExternalUser, EveryCallWaitsForItsDecisions) {
  Client client(port());
  open(client);
  directory_->answers_at_once = true;  // the decision still arrives in a later task
  const std::string queue = client.declare(1, "");
  client.send(1, amqp::ExchangeDeclare{.exchange = "e", .type = "topic"});
  client.expect<amqp::ExchangeDeclareOk>(1);
  client.send(1,
              amqp::ExchangeDeclare{.exchange = "amq.direct", .type = "direct", .passive = true});
  client.expect<amqp::ExchangeDeclareOk>(1);
  client.send(1, amqp::QueueBind{0, queue, "e", "k"});
  client.expect<amqp::QueueBindOk>(1);
  client.send(1, amqp::QueueUnbind{0, queue, "e", "other"});
  client.expect<amqp::QueueUnbindOk>(1);
  client.send(1, amqp::QueuePurge{0, queue});
  client.expect<amqp::QueuePurgeOk>(1);
  client.declare(1, "second");
  client.consume(1, "second", "c");
  client.send(1, amqp::QueueDelete{0, "missing"});
  client.expect<amqp::QueueDeleteOk>(1);
  client.send(1, amqp::ExchangeDelete{0, "missing"});
  client.expect<amqp::ExchangeDeleteOk>(1);
}

TEST_F(ExternalUser, PublishesKeepTheirOrderAndAGetSeesThem) {
  settings_.body_part_bytes = 4096;
  Client client(port());
  open(client);
  directory_->answers_at_once = true;
  client.declare(1, "q");
  client.send(1, amqp::QueueBind{0, "q", "amq.topic", "#"});
  client.expect<amqp::QueueBindOk>(1);
  directory_->answers_at_once = false;
  const std::string large(20'000, 'x');
  client.publish(1, "amq.topic", "a", "first");
  client.publish(1, "amq.topic", "b", large);
  client.publish(1, "amq.topic", "a", "third");
  for (int get = 0; get < 3; ++get)
    client.send(1, amqp::BasicGet{0, "q", true});
  for (const char* request : {"amq.topic", "amq.topic a", "amq.topic b", "q"})
    EXPECT_EQ(directory_->answer(), request);
  for (const std::string& body : {std::string("first"), large, std::string("third")}) {
    client.expect<amqp::BasicGetOk>(1);
    EXPECT_EQ(client.expect_content().body, body);
  }
}

TEST_F(ExternalUser, ADeniedTopicClosesTheChannel) {
  Client client(port());
  open(client);
  directory_->answers_at_once = true;
  client.publish(1, "amq.topic", "forbidden", "body");
  client.expect_close(1, 403,
                      "ACCESS_REFUSED - write access to topic 'forbidden' in exchange 'amq.topic' "
                      "in vhost '/' refused for user 'ext'");
}

TEST_F(ExternalUser, ManyChannelsThatWaitAllProgress) {
  Client client(port());
  open(client);
  constexpr std::uint16_t channels = 40;
  for (std::uint16_t channel = 2; channel <= channels; ++channel)
    client.open_channel(channel);
  for (std::uint16_t channel = 1; channel <= channels; ++channel)
    client.send(channel, amqp::QueueUnbind{0, fmt::format("q{}", channel), "amq.topic",
                                           fmt::format("k{}", channel)});
  directory_->await_request();
  directory_->answers_at_once = true;
  directory_->answer();
  for (std::uint16_t channel = 1; channel <= channels; ++channel)
    client.expect<amqp::QueueUnbindOk>(channel);
  EXPECT_LE(directory_->requests, 2 + 3 * channels);
}

TEST_F(ExternalUser, ABusyChannelDoesNotStarveAnother) {
  Client client(port());
  open(client);
  client.open_channel(2);
  for (int key = 0; key < 50; ++key)
    client.publish(1, "amq.topic", std::to_string(key), "body");
  client.send(2, amqp::QueueDeclare{.queue = "q"});
  client.open_channel(3);  // so all of the above has been read
  int earlier = 0;
  while (directory_->answer() != "q")
    ++earlier;
  EXPECT_LE(earlier, 5);
  directory_->await_request();  // otherwise it could be answered at once, and not by answer()
  directory_->answers_at_once = true;
  directory_->answer();
  client.expect<amqp::QueueDeclareOk>(2);
}

TEST_F(ExternalUser, CredentialsThatExpireAreNotReportedAsRenewed) {
  directory_->expires_at_ms = runtime::wall_ms_now() + 600'000;
  Client client(port());
  open(client);
  client.send(0, amqp::ConnectionUpdateSecret{{"new"}, "refresh"});
  client.expect_end(530, "NOT_ALLOWED - these credentials cannot be renewed: connect again");
}

TEST_F(ExternalUser, AMechanismMayTakeSeveralRounds) {
  settings_.mechanisms = {{"TWO-ROUNDS", [](const net::ConnectionInfo&) {
                             return
                                 [user = std::string()](
                                     std::string_view response) mutable -> Result<auth::SaslStep> {
                                   if (!user.empty())
                                     return auth::Credentials{user, std::string(response)};
                                   user = response;
                                   return auth::SaslChallenge{"password?"};
                                 };
                           }}};
  Client client(port());
  EXPECT_EQ(client.start().mechanisms.value, "TWO-ROUNDS");
  client.send(0, amqp::ConnectionStartOk{{}, "TWO-ROUNDS", {"guest"}, "en_US"});
  EXPECT_EQ(client.expect<amqp::ConnectionSecure>(0).challenge.value, "password?");
  client.send(0, amqp::ConnectionSecureOk{{"guest"}});
  client.expect<amqp::ConnectionTune>(0);
}

}  // namespace
}  // namespace warren::amqp091
