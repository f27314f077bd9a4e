#include "broker/amqp_client/uri.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

#include <utility>

namespace warren::amqp_client {
namespace {

// "user|password|host|port|vhost", with "-" for a missing vhost; or the error.
std::string fields(const std::expected<Uri, std::string>& uri) {
  if (!uri) return uri.error();
  return fmt::format("{}|{}|{}|{}|{}", uri->account.user, uri->account.password, uri->host,
                     uri->port, uri->vhost.value_or("-"));
}

std::string lenient(std::string_view text) {
  return fields(parse_lenient_uri(text, {"localhost", 5672, {"guest", "guest"}, "/"}));
}

using Case = std::pair<const char*, const char*>;

TEST(Uri, MissingPartsStayEmpty) {
  for (const auto& [text, expected] :
       {Case{"amqp://", "|||0|-"}, Case{"amqp:///", "|||0|-"}, Case{"amqp:///v", "|||0|v"},
        Case{"amqp://h:", "||h|0|-"}, Case{"amqp://h/", "||h|0|-"}, Case{"amqp://:1", "|||1|-"},
        Case{"amqp://u@h", "u||h|0|-"}, Case{"amqp://:p@h", "|p|h|0|-"}})
    EXPECT_EQ(fields(parse_uri(text)), expected) << text;
}

TEST(Uri, EscapesAreDecodedAndOtherCharactersAreKept) {
  for (const auto& [text, expected] :
       {Case{"amqp://a%40b:p%2F%25@h:5673/%2F", "a@b|p/%|h|5673|/"},
        Case{"amqp://u:a:b+c=!$&'()*,;@h/v+w", "u|a:b+c=!$&'()*,;|h|0|v+w"},
        Case{"amqp://h/a/b@c", "||h|0|a/b@c"}, Case{"amqp://h%41", "||hA|0|-"}})
    EXPECT_EQ(fields(parse_uri(text)), expected) << text;
}

TEST(Uri, APasswordWithAnAtSignDoesNotBecomeTheHost) {
  EXPECT_FALSE(parse_uri("amqp://u:se@cret@h"));
  EXPECT_EQ(fields(parse_uri(with_escaped_password("amqp://u:se@cret@h"))), "u|se@cret|h|0|-");
}

TEST(Uri, APasswordWithASlashDoesNotBecomeTheVhost) {
  for (const std::string password : {"se/cret", "1se/cret", "se?cret"}) {
    const std::string text = "amqp://u.v:" + password + "@h";
    EXPECT_FALSE(parse_uri(text)) << text;
    EXPECT_EQ(fields(parse_uri(with_escaped_password(text))), "u.v|" + password + "|h|0|-");
  }
}

TEST(Uri, AnIpv6AddressLosesItsBrackets) {
  EXPECT_EQ(fields(parse_uri("amqp://[::1]")), "||::1|0|-");
  EXPECT_EQ(fields(parse_uri("amqp://a:b@[::1]:5673/v")), "a|b|::1|5673|v");
}

TEST(Uri, TheQueryIsIgnored) {
  EXPECT_EQ(fields(parse_uri("amqp://h/v?heartbeat=5&x")), "||h|0|v");
  EXPECT_EQ(fields(parse_uri("amqp://h?heartbeat=5")), "||h|0|-");
}

TEST(Uri, ErrorsDoNotRepeatTheText) {
  for (const char* text : {"", "h:5672", "amqp:h", "http://h", "amqp://u:secret@h#f",
                           "amqp://u:se cret@h", "amqp://u:100%@h", "amqp://[::1"})
    EXPECT_EQ(fields(parse_uri(text)),
              "not of the form amqp://user:password@host:port (write @ as %40, / as %2F)")
        << text;
  for (const char* text : {"amqp://h:0", "amqp://h:65536", "amqp://h:99999", "amqp://h:05672"})
    EXPECT_EQ(fields(parse_uri(text)), "the port is not between 1 and 65535") << text;
}

TEST(Uri, TlsVerifiesByDefaultAndTakesItsOptionsFromTheQuery) {
  EXPECT_EQ(parse_uri("amqps://h")->tls, tls::ClientOptions());
  EXPECT_EQ(parse_uri("amqps://h")->port_or_default(), 5671);
  EXPECT_EQ(
      parse_uri("amqps://h?cacertfile=/a&heartbeat=5&certfile=c&keyfile=k&password=%26+")->tls,
      (tls::ClientOptions{"/a", "c", "k", "&+"}));
  EXPECT_EQ(fields(parse_uri("amqps://h?verify=no")), "verify must be verify_peer or verify_none");
  EXPECT_FALSE(parse_uri("amqp://h?verify=no")->tls);
}

TEST(Uri, AVhostHasAtMost255Bytes) {
  EXPECT_TRUE(parse_uri("amqp://h/" + std::string(255, 'v')));
  EXPECT_EQ(fields(parse_uri("amqp://h/" + std::string(256, 'v'))),
            "the vhost is longer than 255 bytes");
}

TEST(Uri, AnHttpUrlHasItsPathAsTheVhost) {
  EXPECT_EQ(fields(parse_uri("http://u:p@h:15672/a/api", "http")), "u|p|h|15672|a/api");
  EXPECT_TRUE(parse_uri("https://h", "http")->tls);
}

TEST(Uri, TheRedactedFormHasNoAccount) {
  EXPECT_EQ(parse_uri("amqp://u:secret@[::1]:5673/%2F?x=1")->redacted(), "amqp://[::1]:5673/%2F");
  EXPECT_EQ(parse_uri("amqp://u@")->redacted(), "amqp://");
}

TEST(Uri, APasswordOnACommandLineNeedsNoEscaping) {
  for (const std::string password : {"a/b", "/a", "12/34", "a#b?c", "a@b", "a:b+="})
    EXPECT_EQ(fields(parse_uri(with_escaped_password("amqp://u:" + password + "@[::1]:1/v"))),
              "u|" + password + "|::1|1|v");
  for (const char* valid :
       {"amqp://u:a%2Fb@h", "amqp://u:p@h/a@b", "amqp://localhost:1/a@b", "amqp://h:1"})
    EXPECT_EQ(with_escaped_password(valid), valid);
}

TEST(LenientUri, EachMissingPartHasItsDefault) {
  EXPECT_EQ(lenient("amqp://"), "guest|guest|localhost|5672|/");
  EXPECT_EQ(lenient("amqp://:1/"), "guest|guest|localhost|1|/");
  EXPECT_EQ(lenient("amqp://u@h"), "u|guest|h|5672|/");
  EXPECT_EQ(lenient("amqp://u:@h"), "u||h|5672|/");
  EXPECT_EQ(lenient("amqp://:p@h"), "|p|h|5672|/");
}

TEST(LenientUri, OnlyASlashNeedsEscapingInAPassword) {
  EXPECT_EQ(lenient("amqp://us%40er:p%3Aw@host:5673/v%2Fh"), "us@er|p:w|host|5673|v/h");
  EXPECT_EQ(lenient("amqp://u:a@b#c?d:e +[]@h"), "u|a@b#c?d:e +[]|h|5672|/");
  EXPECT_EQ(lenient("amqp://u:%zz%%41%4@h/100%"), "u|%zz%A%4|h|5672|100%");
}

TEST(LenientUri, AQueryIsPartOfTheVhost) {
  EXPECT_EQ(lenient("amqp://h/v?x=1#f"), "guest|guest|h|5672|v?x=1#f");
}

TEST(LenientUri, Ipv6AddressesMayHaveAZoneOrLackBrackets) {
  EXPECT_EQ(lenient("amqp://[::1]"), "guest|guest|::1|5672|/");
  EXPECT_EQ(lenient("amqp://a:b@[::1]:5673/v"), "a|b|::1|5673|v");
  EXPECT_EQ(lenient("amqp://[fe80::1%10]:05673"), "guest|guest|fe80::1%10|5673|/");
  EXPECT_EQ(lenient("amqp://::1:5673"), "guest|guest|::1|5673|/");
}

TEST(LenientUri, AnErrorRepeatsTheTextUnlessItHasAPassword) {
  for (const char* text : {"amqp://u:hush@h:x", "amqps://h:x?password=hush"})
    EXPECT_EQ(lenient(text), "the URI is not amqp://user:password@host:port/vhost");
  for (const std::string text : {"host:5672", "http://h"})
    EXPECT_EQ(lenient(text), "'" + text + "' is not amqp://user:password@host:port/vhost");
  for (const std::string text : {"amqp://h:many/", "amqp://h:", "amqp://h:65536", "amqp://h:1?x"})
    EXPECT_EQ(lenient(text), "'" + text + "' is not amqp://user:password@host:port/vhost");
}

}  // namespace
}  // namespace warren::amqp_client
