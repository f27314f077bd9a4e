#include "broker/inspect/node/gatherer.h"

#include "broker/inspect/node/node_answers.h"
#include "broker/peers/ask_all.h"
#include "broker/peers/questions.h"

namespace warren {

namespace {

constexpr Milliseconds patience{1000};
// A node that looks at all queues serves its clients in between, and gets that much longer.
constexpr std::size_t queues_a_ms = 25;

}  // namespace

void Gatherer::ask(const std::string& kind, std::uint32_t version, Milliseconds time_limit,
                   inspect::Done<std::string> done) {
  proto::InspectRequest request;
  request.set_kind(kind);
  request.set_version(version);
  auto tell = std::make_shared<inspect::Done<std::string>>(std::move(done));
  peers::ask_all<peers::Inspect>(wire_, request, time_limit, [this, tell](auto replies) {
    std::vector<std::string> rows;
    for (proto::InspectReply& reply : replies)
      rows.push_back(std::move(*reply.mutable_rows()));
    worker_.post([tell, rows = std::move(rows)]() mutable { (*tell)(std::move(rows)); });
  });
}

void Gatherer::answers(const std::string& kind, inspect::Done<std::string> done) {
  ask(kind, rows_version, patience, std::move(done));
}

void Gatherer::ask(const Question& question, std::move_only_function<void(Answers)> done) {
  const auto catalog = standing_.catalog();
  if (!catalog) return done({});
  const bool walks =
      static_cast<Asked>(question.asked) <= Asked::queue_memory && question.queues.empty();
  ask(question.text(), counts_version,
      patience + Milliseconds(walks ? catalog->queue_count() / queues_a_ms : 0),
      [done = std::move(done)](const std::vector<std::string>& replies) mutable {
        Answers got;
        for (const std::string& reply : replies) {
          got.some_are_released |= reply.empty();
          for (Answer& answer : inspect::decode_rows<Answer>(reply)) {
            got.nodes.insert(std::move(answer.node));
            std::ranges::move(answer.parts, std::back_inserter(got.parts));
          }
        }
        done(std::move(got));
      });
}

}  // namespace warren
