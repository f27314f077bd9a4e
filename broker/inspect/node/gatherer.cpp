#include "broker/inspect/node/gatherer.h"

#include "broker/inspect/node/node_answers.h"

namespace warren {

namespace {

constexpr Milliseconds patience{1000};
// A node that looks at all queues serves its clients in between, and gets that much longer.
constexpr std::size_t queues_a_ms = 25;
// One listing asks up to five questions in turn, and tools wait for two seconds.
constexpr Milliseconds patience_with_silent{100};

struct Round {
  std::size_t left;
  inspect::Done<std::string> done;
  std::vector<std::string> rows{};
};

proto::InspectRequest request_of(const std::string& kind, std::uint32_t version) {
  proto::InspectRequest request;
  request.set_kind(kind);
  request.set_version(version);
  return request;
}

}  // namespace

void Gatherer::ask(const proto::InspectRequest& request, Milliseconds time_limit,
                   inspect::Done<std::string> done) {
  const std::vector<NodeId> nodes = wire_.reachable_nodes();
  const auto round = std::make_shared<Round>(nodes.size(), std::move(done));
  const bool is_plain = request.version() == rows_version;
  for (const NodeId node : nodes) {
    const auto take = [this, round, node, is_plain](std::optional<proto::InspectReply>& reply) {
      if (reply) {
        silent_.erase(node);
        round->rows.push_back(std::move(*reply->mutable_rows()));
      } else if (is_plain) {
        silent_.insert(node);
      }
      if (--round->left == 0) round->done(std::move(round->rows));
    };
    const bool hangs = !is_plain && silent_.contains(node);
    wire_.ask<peers::Inspect>(
        node, request, hangs ? patience_with_silent : time_limit, [this, take](auto reply) {
          worker_.post([take, reply = std::move(reply)]() mutable { take(reply); });
        });
  }
}

void Gatherer::answers(const std::string& kind, inspect::Done<std::string> done) {
  worker_.post([this, kind, done = std::move(done)]() mutable {
    ask(request_of(kind, rows_version), patience, std::move(done));
  });
}

void Gatherer::ask(const Question& question, std::move_only_function<void(Answers)> done) {
  const auto catalog = standing_.catalog();
  if (!catalog) return done({});
  const bool walks =
      static_cast<Asked>(question.asked) <= Asked::queue_memory && question.queues.empty();
  const Milliseconds time_limit =
      patience + Milliseconds(walks ? catalog->queue_count() / queues_a_ms : 0);
  auto join = [done = std::move(done)](const std::vector<std::string>& replies) mutable {
    Answers got;
    for (const std::string& reply : replies) {
      got.some_are_released |= reply.empty();
      for (Answer& answer : inspect::decode_rows<Answer>(reply)) {
        got.nodes.insert(std::move(answer.node));
        std::ranges::move(answer.parts, std::back_inserter(got.parts));
      }
    }
    done(std::move(got));
  };
  worker_.post([this, text = question.text(), time_limit, join = std::move(join)]() mutable {
    ask(request_of(text, counts_version), time_limit, std::move(join));
  });
}

}  // namespace warren
