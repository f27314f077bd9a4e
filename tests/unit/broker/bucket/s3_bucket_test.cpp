#include "broker/bucket/s3_bucket.h"

#include <arpa/inet.h>
#include <fmt/format.h>
#include <sys/socket.h>
#include <unistd.h>

#include <fstream>
#include <latch>

#include "broker/bucket/open_bucket.h"
#include "broker/config/settings.h"
#include "tests/unit/broker/bucket/bucket_calls.h"

namespace warren::bucket {
namespace {

struct Reply {
  unsigned status = 200;  // 0: the connection is closed without an answer
  std::string body{}, headers{};
  std::function<void()> before{};
};

// Answers one request on each connection. It repeats the last reply of its script.
class ScriptedS3 {
 public:
  ScriptedS3() {
    sockaddr_in address{.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}};
    socklen_t size = sizeof address;
    EXPECT_EQ(bind(listener_, reinterpret_cast<sockaddr*>(&address), size), 0);
    listen(listener_, 8);
    getsockname(listener_, reinterpret_cast<sockaddr*>(&address), &size);
    endpoint = fmt::format("http://127.0.0.1:{}", ntohs(address.sin_port));
    thread_ = std::thread([this] {
      for (int peer = 0; (peer = accept(listener_, nullptr, nullptr)) >= 0; close(peer))
        answer(peer);
    });
  }
  ~ScriptedS3() {
    shutdown(listener_, SHUT_RDWR);
    thread_.join();
    close(listener_);
  }

  void script(std::vector<Reply> replies) {
    const std::lock_guard lock(mutex_);
    replies_ = std::move(replies);
    requests_.clear();
  }
  std::vector<std::string> requests() {
    const std::lock_guard lock(mutex_);
    return requests_;
  }

  std::string endpoint;

 private:
  static bool is_complete(const std::string& request) {
    const std::size_t end = request.find("\r\n\r\n");
    if (end == request.npos) return false;
    const std::size_t at = request.substr(0, end).find("Content-Length:");
    return at == request.npos ||
           request.size() >= end + 4 + std::stoul(request.substr(at + 15, 12));
  }

  void answer(int peer) {
    std::string request;
    for (char chunk[65536]; !is_complete(request);) {
      const ssize_t count = recv(peer, chunk, sizeof chunk, 0);
      if (count <= 0) return;
      request.append(chunk, static_cast<std::size_t>(count));
    }
    std::unique_lock lock(mutex_);
    const Reply reply = replies_.at(std::min(requests_.size(), replies_.size() - 1));
    requests_.push_back(std::move(request));
    lock.unlock();
    if (reply.before) reply.before();
    const std::string text =
        fmt::format("HTTP/1.1 {} -\r\nConnection: close\r\nContent-Length: {}\r\n{}\r\n{}",
                    reply.status, reply.body.size(), reply.headers, reply.body);
    if (reply.status != 0) send(peer, text.data(), text.size(), MSG_NOSIGNAL);
  }

  const int listener_ = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  std::mutex mutex_;
  std::vector<Reply> replies_{Reply()};
  std::vector<std::string> requests_;
  std::thread thread_;
};

std::string error_xml(std::string_view code, std::string_view message = "no") {
  return fmt::format("<Error><Code>{}</Code><Message>{}</Message></Error>", code, message);
}

Reply listing(const std::vector<std::string>& keys, const std::string& token = "") {
  std::string xml = fmt::format(
      "<?xml version=\"1.0\"?><ListBucketResult xmlns=\"http://s3.amazonaws.com/doc/2006-03-01/\">"
      "<EncodingType>url</EncodingType><IsTruncated>{}</IsTruncated>"
      "<NextContinuationToken>{}</NextContinuationToken>",
      !token.empty(), token);
  for (const std::string& key : keys)
    xml += fmt::format("<Contents><Key>{}</Key><Size>5000000000</Size></Contents>", key);
  return {200, xml + "</ListBucketResult>"};
}

struct S3BucketTest : testing::Test {
  std::unique_ptr<Bucket> open() const {
    return std::make_unique<PooledBucket>(
        "s3://b/p", std::make_shared<S3Bucket>(settings, "b", "p/", Milliseconds(1)));
  }

  ScriptedS3 server;
  config::S3Settings settings{.endpoint = server.endpoint,
                              .region = "north",
                              .access_key_id = "id-hush",
                              .secret_access_key = "key-hush",
                              .session_token = "token-hush"};
  std::unique_ptr<Bucket> bucket = open();
};

TEST(S3Address, IsVirtualHostedOnlyAtAwsAndIfTheNameAllowsIt) {
  EXPECT_EQ(s3_bucket_address({}, "a-1"), "https://a-1.s3.us-east-1.amazonaws.com");
  EXPECT_EQ(s3_bucket_address({.region = "eu-west-1"}, "a.b"),
            "https://s3.eu-west-1.amazonaws.com/a.b");
  EXPECT_EQ(s3_bucket_address({.region = "cn-north-1"}, "abc"),
            "https://abc.s3.cn-north-1.amazonaws.com.cn");
  EXPECT_EQ(s3_bucket_address({.endpoint = "http://s3.test/v1/"}, "abc"), "http://s3.test/v1/abc");
}

TEST_F(S3BucketTest, TheUrlNamesTheBucketAndThePrefix) {
  config::Settings node;
  node.s3 = settings;
  for (const char* url : {"s3://b", "s3://b/", "s3://b/p q/r/"})
    ASSERT_TRUE(put(*bucket_opener(node)(url).value(), "a+b"));
  EXPECT_THAT(server.requests(), ElementsAre(HasSubstr("PUT /b/a%2Bb "), HasSubstr("PUT /b/a%2Bb "),
                                             HasSubstr("PUT /b/p%20q/r/a%2Bb ")));
}

TEST_F(S3BucketTest, AnUploadIsSignedAndHasAnMd5UntilTheServerReturnsItsCrc) {
  const std::string crc = "x-amz-checksum-crc32c: 4waSgw==\r\n";
  server.script({{}, {200, "", crc}});
  for (int i = 0; i < 3; ++i)
    ASSERT_TRUE(put(*bucket, "a", "123456789"));
  const auto has_md5 = HasSubstr("Content-MD5: JfnnlDI7RTiF9RgfG2JNCw==\r\n");
  EXPECT_THAT(server.requests(), ElementsAre(has_md5, has_md5, Not(HasSubstr("Content-MD5"))));
  EXPECT_THAT(
      server.requests().at(2),
      AllOf(HasSubstr(crc), HasSubstr("Credential=id-hush/"), HasSubstr("/north/s3/aws4_request"),
            HasSubstr("x-amz-security-token: token-hush\r\n"), HasSubstr("x-amz-checksum-crc32c;"),
            Not(HasSubstr("key-hush")), testing::EndsWith("\r\n\r\n123456789")));
}

TEST_F(S3BucketTest, AnObjectMayBeLargeOrLookLikeAnError) {
  const std::string bytes = error_xml("InternalError") + std::string(9 << 20, ' ');
  ASSERT_TRUE(put(*bucket, "a", bytes));
  EXPECT_TRUE(server.requests().at(0).ends_with(bytes));
  server.script({{200, bytes}});
  EXPECT_TRUE(get(*bucket, "a") == bytes);
}

TEST_F(S3BucketTest, TransientFailuresAreRetried) {
  for (const Reply& failure : std::vector<Reply>{{503, error_xml("SlowDown")},
                                                 {500, error_xml("InternalError")},
                                                 {502, "<html>"},
                                                 {429},
                                                 {400, error_xml("RequestTimeout")},
                                                 {400, error_xml("BadDigest")},
                                                 {307},
                                                 {409, error_xml("OperationAborted")},
                                                 {200, "\n  " + error_xml("InternalError")},
                                                 {0}}) {
    server.script({failure, failure, {}});
    EXPECT_EQ(error_of(put(*bucket, "a")).text, "");
    EXPECT_EQ(server.requests().size(), 3u) << failure.status << failure.body;
  }
}

TEST_F(S3BucketTest, RetriesEnd) {
  server.script({{503, error_xml("SlowDown", "Reduce your rate.")}});
  EXPECT_EQ(error_of(put(*bucket, "a")).text, "cannot write s3://b/p/a: " + server.endpoint +
                                                  "/b: HTTP 503 SlowDown (Reduce your rate.): the "
                                                  "server throttles requests: raise its limits");
  EXPECT_EQ(server.requests().size(), 6u);
}

TEST_F(S3BucketTest, PermanentFailuresComeAtOnceWithAdviceAndWithoutCredentials) {
  const std::pair<Reply, const char*> cases[] = {
      {{404, error_xml("NoSuchBucket")}, "create the bucket"},
      {{404, "<html>"}, "s3.endpoint"},
      {{403, error_xml("AccessDenied", "id-hush, key-hush\nor token-hush")}, "s3:ListBucket"},
      {{403, error_xml("SignatureDoesNotMatch")}, "access key and its secret"},
      {{403, error_xml("RequestTimeTooSkewed")}, "synchronize the clocks"},
      {{400, error_xml("ExpiredToken")}, "renew the session token"},
      {{403, error_xml("AccessDenied", "Bucket size quota is reached")}, "add space"},
      {{507, error_xml("XMinioStorageFull")}, "add space"},
      {{403, error_xml("InvalidObjectState")}, "cold storage"},
      {{413}, "size limit"},
      {{301, error_xml("PermanentRedirect"), "x-amz-bucket-region: south\r\n"},
       "s3.region = south"},
      {{400, "<Error><Code>AuthorizationHeaderMalformed</Code><Region>garage</Region></Error>"},
       "s3.region = garage"}};
  for (const auto& [reply, advice] : cases) {
    server.script({reply});
    const Error error = error_of(get(*bucket, "a"));
    EXPECT_THAT(error.text, AllOf(HasSubstr(advice), Not(HasSubstr("hush")), Not(HasSubstr("\n"))));
    EXPECT_NE(error.code, ReplyCode::not_found) << error.text;
    EXPECT_EQ(server.requests().size(), 1u) << error.text;
  }
  server.script({{404, error_xml("NoSuchKey")}});
  EXPECT_EQ(error_of(get(*bucket, "a")).code, ReplyCode::not_found);
}

TEST_F(S3BucketTest, AWebPageIsNoSuccess) {
  server.script({{200, "<html><body>Sign in</body></html>"}});
  for (const Error& error : {error_of(put(*bucket, "a")), error_of(list(*bucket)),
                             error_of(remove_objects(*bucket, {"a"}))})
    EXPECT_THAT(error.text, HasSubstr("web console"));
}

TEST_F(S3BucketTest, ARefusalIsRetriedIfTheCredentialsHaveChanged) {
  const ScratchFolder scratch;
  settings = {.endpoint = server.endpoint, .credentials_file = scratch.path / "credentials"};
  EXPECT_THAT(error_of(put(*open(), "a")).text, HasSubstr("check s3.credentials_file"));
  const auto save = [this](const char* id) {
    std::ofstream(settings.credentials_file) << "aws_secret_access_key=k\naws_access_key_id=" << id;
  };
  save("old");
  server.script({{400, error_xml("ExpiredToken"), "", [&] { save("new"); }}, {}});
  EXPECT_TRUE(put(*open(), "a"));
  EXPECT_THAT(server.requests(),
              ElementsAre(HasSubstr("Credential=old/"), HasSubstr("Credential=new/")));
}

TEST_F(S3BucketTest, AListingSkipsEmptyPagesAndReturnsAShortOne) {
  server.script(
      {listing({}, "t/1="), listing({"p/a/m/"}, "t2"), listing({"p%2Fa%2Fz", "p/a/n+o%2B"}, "t3")});
  const Result<Page> page = list(*bucket, "a/", "a/b c");
  ASSERT_THAT(names_in(page), ElementsAre("a/n o+", "a/z"));
  EXPECT_EQ(page->objects[0].bytes, 5'000'000'000u);
  EXPECT_FALSE(page->is_last);
  const std::string query = "encoding-type=url&list-type=2&max-keys=1000&prefix=p%2Fa%2F";
  EXPECT_THAT(server.requests(),
              ElementsAre(HasSubstr("GET /b/?" + query + "&start-after=p%2Fa%2Fb%20c "),
                          HasSubstr("?continuation-token=t%2F1%3D&" + query + " "),
                          HasSubstr("?continuation-token=t2&")));
  server.script({listing({})});
  EXPECT_TRUE(list(*bucket, "b/", "a/z").value().is_last);
  EXPECT_THAT(server.requests(), ElementsAre(Not(HasSubstr("start-after"))));
}

TEST_F(S3BucketTest, AListingThatIsCutOffOrMakesNoProgressFails) {
  const std::string whole = listing({"p/a", "p/b"}).body;
  for (const Reply& reply :
       {listing({}, "same"), Reply{200, whole.substr(0, whole.rfind("<Contents>"))}}) {
    server.script({reply});
    EXPECT_THAT(error_of(list(*bucket)).text, HasSubstr("not one of S3"));
  }
}

TEST_F(S3BucketTest, ADeletionSucceedsOnlyIfEachKeyIsGone) {
  const auto result = [](const std::string& code) {
    return Reply{200, "<DeleteResult>" + error_xml("NoSuchKey") + "<Error><Key>p/c</Key><Code>" +
                          code + "</Code></Error></DeleteResult>"};
  };
  server.script({result("InternalError"), result("NoSuchKey")});
  ASSERT_TRUE(remove_objects(*bucket, {}));
  ASSERT_TRUE(remove_objects(*bucket, {"a&b", "c"}));
  ASSERT_EQ(server.requests().size(), 2u);
  EXPECT_THAT(server.requests()[1],
              AllOf(HasSubstr("POST /b/?delete= "), HasSubstr("Content-MD5: "),
                    HasSubstr("<Object><Key>p/a&amp;b</Key></Object><Object><Key>p/c</Key>")));
  server.script({result("AccessDenied")});
  EXPECT_THAT(error_of(remove_objects(*bucket, {"c"})).text, HasSubstr("for p/c: AccessDenied"));
}

TEST_F(S3BucketTest, ClosingCancelsARequestThatGetsNoAnswer) {
  const auto arrived = std::make_shared<std::latch>(1), closed = std::make_shared<std::latch>(1);
  server.script({{.before = [=] {
    arrived->count_down();
    closed->wait();
  }}});
  const Pending<std::string> request;
  bucket->get("a", request.callback());
  arrived->wait();
  bucket.reset();
  closed->count_down();
  EXPECT_THAT(error_of(request.wait()).text, HasSubstr("cancelled"));
}

}  // namespace
}  // namespace warren::bucket
