#include "broker/shovel/definition.h"

#include <gtest/gtest.h>

#include "broker/json/fields.h"

namespace warren::shovel {
namespace {

namespace json = boost::json;

json::value with(const json::object& more) {
  json::object all{{"src-uri", "amqp://"}, {"dest-uri", "amqp://"}, {"src-queue", "q"}};
  for (const auto& [key, value] : more)
    all[key] = value;
  return all;
}

TEST(Definition, TakesOlderSpellings) {
  const auto read = read_definition(
      with({{"prefetch-count", 5}, {"delete-after", 7}, {"add-forward-headers", true}}));
  ASSERT_TRUE(read) << read.error();
  EXPECT_EQ(read->prefetch, 5);
  EXPECT_EQ(read->delete_after, 7u);
  EXPECT_TRUE(read->forward_headers);
}

TEST(Definition, ReadsEscapesInAnAddress) {
  const auto read = read_definition(with({{"src-uri", "amqp://a%40b:p%2F@[::1]:5673/%2F?x=1"}}));
  ASSERT_TRUE(read) << read.error();
  const Uri& uri = read->source.uris.front();
  EXPECT_EQ(uri.account.user + " " + uri.account.password, "a@b p/");
  EXPECT_EQ(uri.redacted(), "amqp://[::1]:5673/%2F");
  EXPECT_TRUE(read->destination.uris.front().host.empty());
}

Outcome<Definition> from_amqp10(const char* more) {
  json::object all = with(json_util::parsed(more).as_object()).as_object();
  all.erase("src-queue");
  all["src-protocol"] = "amqp10";
  all["src-address"] = "/queues/q";
  return read_definition(all);
}

TEST(Definition, TakesTheVhostOfAnAmqp10EndFromItsHostname) {
  const auto read =
      from_amqp10(R"({"src-uri": "amqp://?hostname=vhost:a%2Fb", "dest-queue": "q"})");
  ASSERT_TRUE(read) << read.error();
  EXPECT_EQ(read->source.address, "/queues/q");
  EXPECT_EQ(read->source.uris.front().vhost, "a/b");
}

TEST(Definition, RefusesWhatAnAmqp10EndCannotDo) {
  const std::pair<const char*, const char*> cases[] = {
      {"{}", "needs dest-queue"},
      {R"({"src-uri": "amqp:///a?hostname=x"})", "hostname must be"},
      {R"({"src-uri": "amqp://h/a?hostname=x"})", "hostname must be"},
      {R"({"src-uri": "amqp://h?sasl=gssapi"})", "sasl must be"},
      {R"({"src-delete-after": "queue-length"})", "cannot be queue-length"},
      {R"({"src-consumer-args": {"x-priority": 1}})", "src-consumer-args cannot"},
      {R"({"dest-protocol": "amqp10", "dest-address": "a", "publish-properties": {"type": "t"}})",
       "dest-publish-properties cannot"}};
  for (const auto& [given, reason] : cases) {
    const auto read = from_amqp10(given);
    EXPECT_TRUE(!read && read.error().contains(reason)) << given;
  }
}

TEST(Definition, RefusesWithTheReason) {
  const std::pair<const char*, const char*> cases[] = {
      {R"({"src-uri": "amqps://h?verify=no"})", "verify must be"},
      {R"({"dest-uri": "amqp://u:secret@h:99999"})", "dest-uri: the port"},
      {R"({"dest-uri": []})", "dest-uri is missing"},
      {R"({"dest-uri": 5})", "not of the form"},
      {R"({"dest-protocol": "amqp10"})", "needs dest-address"},
      {R"({"dest-address": "a"})", "needs dest-protocol amqp10"},
      {R"({"src-protocol": "amqp10", "src-address": "a"})", "src-queue cannot be used"},
      {R"({"src-exchange": "x"})", "cannot both be set"},
      {R"({"src-prefetch-count": -1})", "from 0 to 65535"},
      {R"({"src-delete-after": "soon"})", "never, queue-length"},
      {R"({"ack-mode": "never"})", "on-confirm"},
      {R"({"dest-publish-properties": {"colour": 1}})", "'colour'"},
      {R"({"src-qeue": "q"})", "'src-qeue'"}};
  for (const auto& [given, reason] : cases) {
    const std::string found =
        fault_of(with(json_util::parsed(given).as_object())).value_or("nothing");
    EXPECT_TRUE(found.contains(reason) && !found.contains("secret")) << given << ": " << found;
  }
  EXPECT_TRUE(fault_of(json::array()));
}

}  // namespace
}  // namespace warren::shovel
