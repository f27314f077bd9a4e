#include "broker/inspect/node/query_server.h"

#include "broker/inspect/inspector.h"
#include "broker/inspect/row_codec.h"
#include "tests/unit/broker/inspect/node/query_fixture.h"

namespace warren::inspect {
namespace {

class QueryServerTest : public QueryFixture, public testing::WithParamInterface<Form> {
 protected:
  std::vector<std::string> parts(QueryKind asked, Query query = {}) {
    query.asked = std::to_underlying(asked);
    const std::uint32_t version = GetParam() == Form::sized ? sized_version : counts_version;
    const Answer answer =
        decode_rows<Answer>(ask(version, query.text(GetParam())), GetParam()).at(0);
    EXPECT_EQ(answer.node, "node1");
    return answer.parts;
  }
  template <typename Row>
  std::vector<Row> rows(QueryKind asked, Query query = {}) {
    return decode_rows<Row>(parts(asked, std::move(query)).at(0), GetParam());
  }
};
INSTANTIATE_TEST_SUITE_P(, QueryServerTest, testing::Values(Form::full, Form::sized));

TEST_P(QueryServerTest, AnswersAnUnknownVersionOrAMalformedQueryWithNothing) {
  EXPECT_EQ(ask(sized_version + 1, Query().text(GetParam())), "");
  EXPECT_EQ(ask(counts_version, "not base64"), "");
}

TEST_P(QueryServerTest, AnswersAnUnknownKindWithoutRows) {
  EXPECT_TRUE(parts(static_cast<QueryKind>(200)).empty());
}

TEST_P(QueryServerTest, ConnectionRowsHaveTheNewerFields) {
  const Connection row = rows<Connection>(QueryKind::connections).at(0);
  EXPECT_EQ(row.name, "a -> b");
  EXPECT_EQ(row.more.reads, 3u);
}

TEST_P(QueryServerTest, TheNodeRowCountsTheRegistrysConnections) {
  const Node row = rows<Node>(QueryKind::node).at(0);
  EXPECT_EQ(row.more.connections, 1u);
  EXPECT_EQ(row.more.connection_limit, 100u);
}

TEST_P(QueryServerTest, ClosesOnlyTheConnectionsOfTheGivenUser) {
  parts(QueryKind::close_for_a_user, {.name = "limited", .reason = "why"});
  EXPECT_EQ(connection_->ended, "");
  parts(QueryKind::close_for_a_user, {.name = "guest", .reason = "why"});
  EXPECT_EQ(connection_->ended, "CONNECTION_FORCED - why");
}

TEST_P(QueryServerTest, IgnoresAResetThatIsMeantForAnotherNode) {
  health_.serving = nullptr;
  local_.count_http_login(true);
  const auto logins = std::to_underlying(metrics::Resettable::logins);
  EXPECT_TRUE(parts(QueryKind::reset, {.resettable = logins, .node = "node2"}).empty());
  EXPECT_EQ(local_.http_logins().succeeded, 1u);
  EXPECT_EQ(parts(QueryKind::reset, {.resettable = logins, .node = "node1"}).size(), 1u);
  EXPECT_EQ(local_.http_logins().succeeded, 0u);
}

TEST_P(QueryServerTest, ReportsUnreachableMembersAsPartitions) {
  world.up = {NodeId(1), NodeId(2)};
  const std::vector<Partition> partitions = rows<Partition>(QueryKind::partitions);
  ASSERT_EQ(partitions.size(), 1u);
  EXPECT_EQ(partitions[0].unreachable, "node3");
}

TEST_P(QueryServerTest, OnlyTheNodeThatHadAConnectionReportsItsClosing) {
  EXPECT_TRUE(rows<std::string>(QueryKind::close_connection, {.name = "other"}).empty());
  EXPECT_EQ(
      rows<std::string>(QueryKind::close_connection, {.name = "a -> b", .reason = "why"}).size(),
      1u);
  EXPECT_EQ(connection_->ended, "CONNECTION_FORCED - why");
}

TEST_P(QueryServerTest, AForecastQueryKeepsItsLimits) {
  const Query query{.asked = std::to_underlying(QueryKind::forecasts),
                    .forecasts = {{{.max_length = 5}, {QueueId(3)}}}};
  const Query decoded = Query::of(query.text(GetParam()), GetParam()).value_or(Query());
  EXPECT_EQ(decoded.forecasts.at(0).limits.max_length, 5u);
  EXPECT_EQ(decoded.forecasts.at(0).queues, std::vector{QueueId(3)});
}

}  // namespace
}  // namespace warren::inspect
