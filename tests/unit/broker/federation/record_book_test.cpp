#include "broker/federation/record_book.h"

#include <gtest/gtest.h>

namespace warren::federation {
namespace {

class RecordBookTest : public testing::Test {
 protected:
  LinkSpec& define(const std::string& upstream, std::vector<std::string> uris) {
    const LinkSpec spec{.vhost = "v",
                        .name = "x",
                        .upstream_name = upstream,
                        .upstream = {.uris = std::move(uris)},
                        .source = "x"};
    return links_[spec.key()] = spec;
  }

  LinkRecord connect(const LinkSpec& spec, const std::string& upstream_cluster) {
    LinkRecord record = book_.record_for(spec, cluster_);
    record.upstream_cluster = upstream_cluster;
    record.queue = "federation: x -> " + record.cluster_name;
    book_.put(record.name(), record);
    return record;
  }

  RecordFate fate() const { return book_.fate_of(record_, links_, cluster_); }

  Links links_;
  RecordBook book_;
  std::string cluster_ = "here";
  LinkSpec& spec_ = define("u", {"amqp://anna:old@one"});
  const LinkRecord record_ = connect(spec_, "east");
};

TEST_F(RecordBookTest, ARecordIsKeptWhileItsLinkIsDefined) {
  EXPECT_EQ(fate(), RecordFate::keep);
  spec_.upstream.paused = true;
  spec_.upstream.prefetch = 1;
  spec_.policy = "other";
  EXPECT_EQ(fate(), RecordFate::keep);
  spec_.upstream = {.error = "unusable"};
  EXPECT_EQ(fate(), RecordFate::keep);
  links_.clear();
  EXPECT_EQ(fate(), RecordFate::clean_up);
}

TEST_F(RecordBookTest, ANewPasswordIsStoredWithoutAConnection) {
  spec_.upstream.uris = {"amqp://anna:new@one:5672/v"};
  EXPECT_EQ(fate(), RecordFate::refresh);
  EXPECT_EQ(book_.record_for(spec_, cluster_).queue, record_.queue);
}

TEST_F(RecordBookTest, TheModeNeverAlsoAppliesIfItWasSetWhilePaused) {
  spec_.upstream.paused = spec_.upstream.keeps_resources = true;
  EXPECT_EQ(fate(), RecordFate::refresh);
  EXPECT_EQ(book_.fate_of(book_.record_for(spec_, cluster_), {}, cluster_), RecordFate::forget);
}

TEST_F(RecordBookTest, AFurtherUriKeepsTheQueue) {
  spec_.upstream.uris.emplace_back("amqp://two");
  EXPECT_EQ(fate(), RecordFate::keep);
  connect(spec_, "renamed");
  EXPECT_EQ(fate(), RecordFate::forget);
}

TEST_F(RecordBookTest, AnotherHostOfTheSameClusterKeepsTheQueue) {
  spec_.upstream.uris = {"amqp://two"};
  connect(spec_, "east");
  EXPECT_EQ(fate(), RecordFate::forget);
}

TEST_F(RecordBookTest, ALinkThatPointsElsewhereIsCleanedUpOnceItHasConnectedThere) {
  for (const auto& [uri, cluster] : {std::pair("amqp://two", "west"), {"amqp://one/w", "east"}}) {
    spec_.upstream.uris = {uri};
    EXPECT_EQ(fate(), RecordFate::keep);
    connect(spec_, cluster);
    EXPECT_EQ(fate(), RecordFate::clean_up);
  }
}

TEST_F(RecordBookTest, ARenamedUpstreamTakesTheQueueOver) {
  links_.clear();
  const LinkSpec& renamed = define("new", {"amqp://one"});
  EXPECT_EQ(fate(), RecordFate::keep);
  const LinkRecord record = connect(renamed, "east");
  EXPECT_EQ(fate(), RecordFate::forget);
  EXPECT_EQ(book_.names_related_to(renamed.key()), (std::vector{record.name(), record_.name()}));
}

TEST_F(RecordBookTest, ALinkToAnotherVhostDoesNotDelayACleanup) {
  links_.clear();
  define("other", {"amqp://one/w"});
  EXPECT_EQ(fate(), RecordFate::clean_up);
}

TEST_F(RecordBookTest, ARenamedClusterKeepsItsQueueAlsoThroughANewUri) {
  cluster_ = "renamed";
  EXPECT_EQ(book_.record_for(spec_, cluster_), record_);
  EXPECT_EQ(fate(), RecordFate::keep);
  spec_.upstream.uris = {"amqp://two"};
  EXPECT_EQ(connect(spec_, "east").cluster_name, "here");
  EXPECT_EQ(fate(), RecordFate::forget);
  EXPECT_EQ(book_.record_for(define("other", {"amqp://one/w"}), cluster_).cluster_name, "renamed");
}

TEST_F(RecordBookTest, ALinkHasOneNameAtEachAddress) {
  EXPECT_TRUE(book_.names_replaced_by(record_).empty());
  const LinkRecord inherited = LinkRecord::of(spec_, "there");
  EXPECT_EQ(book_.names_replaced_by(inherited), std::vector{record_.name()});
  EXPECT_FALSE(book_.inherits_queue(spec_));
  book_.erase(record_.name());
  book_.put(inherited.name(), inherited);
  EXPECT_TRUE(book_.inherits_queue(spec_));
  EXPECT_EQ(book_.record_for(spec_, cluster_), inherited);
  EXPECT_EQ(book_.fate_of(inherited, {}, cluster_), RecordFate::forget);
}

TEST_F(RecordBookTest, ARecordKeepsNamesThatAreNotUtf8) {
  LinkRecord record = record_;
  record.exchange = record.queue = "\xff%/ \"";
  EXPECT_EQ(LinkRecord::read(record.text()), record);
  EXPECT_FALSE(LinkRecord::read("{}"));
}

}  // namespace
}  // namespace warren::federation
