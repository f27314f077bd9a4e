#include "broker/protocols/http/kafka/transaction_survey.h"

#include <functional>
#include <memory>
#include <utility>

#include "broker/config/settings.h"
#include "broker/protocols/http/awaitables.h"
#include "broker/protocols/http/kafka/group_survey.h"
#include "broker/protocols/http/visibility.h"
#include "broker/protocols/kafka/coordinator/transaction_admin.h"
#include "broker/protocols/kafka/monitoring/enabled_nodes.h"
#include "broker/protocols/kafka/monitoring/old_transactions.h"

namespace warren::http {

namespace {

struct KafkaTransactionSurvey {
  std::vector<kafka::OldTransaction> old;
  std::vector<kafka::TransactionUsage> usage;
  int missing_answers = 2;
};

// Asks the partitions and the coordinators at the same time.
void survey_kafka_transactions(service::ReactorContext& node, Milliseconds min_age,
                               const std::function<void(KafkaTransactionSurvey)>& done) {
  const auto survey = std::make_shared<KafkaTransactionSurvey>();
  std::vector<GroupId> groups;
  node.catalog().for_each_group(
      [&](const catalog::GroupInfo& group) { groups.push_back(group.id); });
  kafka::find_old_transactions(node, groups, min_age,
                               [survey, done](std::vector<kafka::OldTransaction> old) {
                                 survey->old = std::move(old);
                                 if (--survey->missing_answers == 0) done(std::move(*survey));
                               });
  kafka::list_transactions(node, {.time_limit = Milliseconds(1000)},
                           [survey, done](kafka::TransactionListing listing) {
                             survey->usage = std::move(listing.usage);
                             if (--survey->missing_answers == 0) done(std::move(*survey));
                           });
}

}  // namespace

boost::asio::awaitable<std::vector<inspect::Problem>> kafka_transaction_problems(
    Context& context, const Request& request) {
  const auto catalog = context.catalog();
  const auto node = group_service(context);
  if (!catalog || !node || !kafka::is_enabled_on_any_node(*catalog))
    co_return std::vector<inspect::Problem>();
  auto survey = co_await await_value<KafkaTransactionSurvey>([&](auto done) {
    survey_kafka_transactions(**node, context.settings.kafka_reported_transaction,
                              copyable(std::move(done)));
  });
  const auto is_hidden = [&](const auto& row) {
    return !may_look_into(*catalog, request, row.vhost);
  };
  std::erase_if(survey.old, is_hidden);
  std::erase_if(survey.usage, is_hidden);
  co_return kafka::transaction_problems(survey.old, survey.usage);
}

}  // namespace warren::http
