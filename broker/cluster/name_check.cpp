#include "broker/cluster/name_check.h"

#include <fmt/format.h>

#include <chrono>
#include <mutex>
#include <random>
#include <utility>

#include "broker/cluster/name_claim.h"
#include "broker/peers/peers.h"

namespace warren::cluster {

namespace {

// A node that restarts waits for it where its former address leads nowhere.
constexpr std::chrono::milliseconds patience_with_known_disk{300};
constexpr std::chrono::milliseconds patience_with_new_disk{1000};

std::uint64_t draw_process() {
  std::random_device random;
  return (std::uint64_t{random()} << 32 | random()) | 1;
}

NameHolder holder_of(const proto::NodeAddress& node) {
  return {node.name(), DiskId(node.disk()), node.process()};
}

using Answered = std::function<void(std::optional<NameHolder>)>;

void probe(PendingCalls& calls, const std::string& address, std::chrono::milliseconds patience,
           Answered done) {
  struct Call {
    grpc::ClientContext context;
    proto::ProbeRequest request;
    proto::ProbeReply reply;
    std::unique_ptr<proto::Cluster::Stub> stub;
  };
  auto call = std::make_shared<Call>();  // kept alive by its own completion
  call->stub = proto::Cluster::NewStub(open_channel(address));
  if (!calls.begin(call->context)) return done(std::nullopt);
  call->context.set_deadline(std::chrono::system_clock::now() + patience);
  call->stub->async()->Probe(
      &call->context, &call->request, &call->reply,
      [&calls, call, done = std::move(done)](const grpc::Status& status) {
        done(status.ok() ? std::optional(holder_of(call->reply.self())) : std::nullopt);
        calls.end(call->context);
      });
}

std::optional<proto::RegisterReply> refusal_of(NameClaim claim, const catalog::NodeInfo& known,
                                               const proto::NodeAddress& claimant) {
  if (claim == NameClaim::granted) return std::nullopt;
  proto::RegisterReply reply;
  const bool is_copy = known.disk.value == claimant.disk();
  reply.set_taken(claim == NameClaim::taken && !is_copy);
  if (claim == NameClaim::early)
    reply.set_error(fmt::format(
        "the name {} belongs to the node at {} until that counts as dead: wait, or give this node "
        "a node.name of its own",
        known.name, known.address));
  else if (claim == NameClaim::unproven)
    reply.set_error(fmt::format(
        "the name {} belongs to a node with another disk, and {}, which this node tells as its "
        "address, does not lead here: correct cluster.address, or give this node a node.name of "
        "its own",
        known.name, claimant.address()));
  else if (is_copy)
    reply.set_error(fmt::format(
        "the node {} runs already, at {}, with the data that this one has too: stop one of them",
        known.name, known.address));
  else
    reply.set_error(
        fmt::format("the node {} runs already, at {}: give this one a node.name of its own",
                    known.name, known.address));
  return reply;
}

}  // namespace

NameCheck::NameCheck(PendingCalls& calls) : calls_(calls), process_(draw_process()) {}

void NameCheck::ask(const catalog::NodeInfo& known, const proto::RegisterRequest& request,
                    std::function<void(std::optional<proto::RegisterReply>)> done) {
  const proto::NodeAddress& claimant = request.node();
  const bool is_known_disk = claimant.disk() == known.disk.value;
  if (is_known_disk && (known.dead || claimant.process() == process_)) return done(std::nullopt);

  struct Round {
    std::mutex mutex;
    std::optional<NameHolder> at_known, at_own;
    int left = 2;
  };
  auto round = std::make_shared<Round>();
  auto answered = [round, known, claimant, done = std::move(done)](
                      std::optional<NameHolder> Round::* place, std::optional<NameHolder> who) {
    std::unique_lock lock(round->mutex);
    (*round).*place = std::move(who);
    if (--round->left != 0) return;
    const NameClaim claim =
        judge_name(known, holder_of(claimant), claimant.address(), round->at_known, round->at_own);
    lock.unlock();
    done(refusal_of(claim, known, claimant));
  };
  const auto patience = is_known_disk ? patience_with_known_disk : patience_with_new_disk;
  probe(calls_, known.address, patience,
        [answered](auto who) { answered(&Round::at_known, std::move(who)); });
  probe(calls_, claimant.address(), patience,
        [answered](auto who) { answered(&Round::at_own, std::move(who)); });
}

}  // namespace warren::cluster
