#include "broker/inspect/node/query_server.h"

#include "broker/inspect/inspector.h"
#include "broker/inspect/row_codec.h"
#include "tests/unit/broker/inspect/node/query_fixture.h"

namespace warren::inspect {
namespace {

class QueryServerTest : public QueryFixture {
 protected:
  std::vector<std::string> parts(QueryKind asked, Query query = {}) {
    query.asked = std::to_underlying(asked);
    const Answer answer = decode_rows<Answer>(ask(counts_version, query.text())).at(0);
    EXPECT_EQ(answer.node, "node1");
    return answer.parts;
  }
  template <typename Row>
  std::vector<Row> rows(QueryKind asked) {
    return decode_rows<Row>(parts(asked).at(0), Form::full);
  }
};

TEST_F(QueryServerTest, AnswersAnUnknownVersionOrAMalformedQueryWithNothing) {
  EXPECT_EQ(ask(counts_version + 1, Query().text()), "");
  EXPECT_EQ(ask(counts_version, "not base64"), "");
}

TEST_F(QueryServerTest, AnswersAnUnknownKindWithoutRows) {
  EXPECT_TRUE(parts(static_cast<QueryKind>(200)).empty());
}

TEST_F(QueryServerTest, ConnectionRowsHaveTheNewerFields) {
  const Connection row = rows<Connection>(QueryKind::connections).at(0);
  EXPECT_EQ(row.name, "a -> b");
  EXPECT_EQ(row.more.reads, 3u);
}

TEST_F(QueryServerTest, TheNodeRowCountsTheRegistrysConnections) {
  const Node row = rows<Node>(QueryKind::node).at(0);
  EXPECT_EQ(row.more.connections, 1u);
  EXPECT_EQ(row.more.connection_limit, 100u);
}

TEST_F(QueryServerTest, ClosesOnlyTheConnectionsOfTheGivenUser) {
  parts(QueryKind::close_for_a_user, {.name = "limited", .reason = "why"});
  EXPECT_EQ(connection_->ended, "");
  parts(QueryKind::close_for_a_user, {.name = "guest", .reason = "why"});
  EXPECT_EQ(connection_->ended, "CONNECTION_FORCED - why");
}

TEST_F(QueryServerTest, IgnoresAResetThatIsMeantForAnotherNode) {
  health_.serving = nullptr;
  local_.count_http_login(true);
  const auto logins = std::to_underlying(metrics::Resettable::logins);
  EXPECT_TRUE(parts(QueryKind::reset, {.resettable = logins, .node = "node2"}).empty());
  EXPECT_EQ(local_.http_logins().succeeded, 1u);
  EXPECT_EQ(parts(QueryKind::reset, {.resettable = logins, .node = "node1"}).size(), 1u);
  EXPECT_EQ(local_.http_logins().succeeded, 0u);
}

TEST_F(QueryServerTest, ReportsUnreachableMembersAsPartitions) {
  world.up = {NodeId(1), NodeId(2)};
  const std::vector<Partition> partitions = rows<Partition>(QueryKind::partitions);
  ASSERT_EQ(partitions.size(), 1u);
  EXPECT_EQ(partitions[0].unreachable, "node3");
}

}  // namespace
}  // namespace warren::inspect
