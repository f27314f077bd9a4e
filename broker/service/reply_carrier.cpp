#include "broker/service/reply_carrier.h"

#include <atomic>
#include <map>
#include <utility>

#include "broker/peers/questions.h"
#include "broker/peers/reply_codec.h"

namespace warren::service {

namespace {

// Of a node that does not answer: what was sent to it is not taken.
constexpr Milliseconds time_limit{5000};

// A batch whose parts several reactors are given; each writes where no other does.
struct Delivering {
  std::vector<char> taken;
  std::vector<peers::DirectReply> replies;
  peers::RepliesTaken done;
  std::atomic<std::size_t> reactors_left;
};

}  // namespace

void ReplyCarrier::start() {
  wire_.answers().on<peers::Deliver>([this](const auto& request, const auto& respond) {
    take(peers::decode_replies(request), [respond](const std::vector<bool>& taken) {
      proto::DirectRepliesTaken reply;
      for (bool one : taken)
        reply.add_taken(one);
      respond(reply);
    });
  });
}

void ReplyCarrier::carry(NodeId node, std::vector<peers::DirectReply> replies,
                         peers::RepliesTaken taken) {
  if (node == standing_.self.load()) return take(std::move(replies), std::move(taken));
  wire_.ask<peers::Deliver>(
      node, peers::encode_replies(replies), time_limit,
      [taken = std::move(taken)](const auto& reply) {
        taken(reply ? std::vector<bool>(reply->taken().begin(), reply->taken().end())
                    : std::vector<bool>());
      });
}

void ReplyCarrier::take(std::vector<peers::DirectReply> replies, peers::RepliesTaken taken) {
  if (replies.empty()) return taken({});
  std::map<std::size_t, std::vector<std::size_t>> by_outlet;
  for (std::size_t i = 0; i < replies.size(); ++i)
    by_outlet[replies[i].to.channel % outlets_.size()].push_back(i);
  std::vector<char> none(replies.size());
  const auto batch = std::make_shared<Delivering>(std::move(none), std::move(replies),
                                                  std::move(taken), by_outlet.size());
  for (auto& [index, places] : by_outlet) {
    ReactorOutlet& outlet = *outlets_[index];
    outlet.reactor().post([&outlet, life = standing_.life.load(), batch,
                           places = std::move(places)] {
      for (std::size_t place : places) {
        const peers::DirectReply& reply = batch->replies[place];
        batch->taken[place] = reply.to.life.incarnation == life && outlet.groups().on_reply(reply);
      }
      if (--batch->reactors_left == 0) batch->done({batch->taken.begin(), batch->taken.end()});
    });
  }
}

}  // namespace warren::service
