// ConsumerWindows: what a conversation tells the leaders of its consumers' queues while it has a
// shared prefetch: how much each may be handed, and what came that is one too many. Without one it
// does nothing. Owned by the conversation; its reactor.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <utility>
#include <vector>

#include "broker/service/consumers.h"
#include "broker/service/delivery.h"
#include "broker/service/groups.h"
#include "broker/service/shared_prefetch.h"

namespace warren::service {

class ConsumerWindows {
 public:
  explicit ConsumerWindows(Groups& groups) : groups_(groups) {}

  std::uint32_t limit() const { return shared_.limit(); }
  // From now on, 0: none. When there was none before, add() the consumers and took() what they
  // hold; then spread().
  void set_limit(std::uint32_t limit);
  void spread();
  // What a consumer's queue may hand it at first.
  std::uint32_t first(const Consumer& consumer) const;
  void add(const Consumer& consumer, std::uint32_t window);
  void remove(ConsumerNumber consumer);

  // True: the conversation is full, or its queue is to hand out anew what came before. It goes back
  // as if nobody had been handed it, with the next tell().
  bool turns_away(const Consumer& consumer, const queue::Delivery& delivery);
  void took(ConsumerNumber consumer) { shared_.took(consumer); }
  void settled(ConsumerNumber consumer) { shared_.settled(consumer); }
  // What goes back to its queue counts until it is there: else a later message would overtake it.
  void settled(const Handed& handed, queue::SettleKind kind);
  // --- A command with such settles is on its way to a group, or decided.
  void returning(GroupId group) { ++going_back_[group].commands; }
  void returned(GroupId group);
  // A transaction, whose commands are not told one by one, is decided.
  void all_returned();
  void balance();  // now and then
  void tell();     // after each bout of the above

 private:
  using Place = std::pair<GroupId, QueueId>;
  struct GoingBack {
    std::uint64_t commands = 0;
    std::vector<ConsumerNumber> consumers;  // whose, one a message
  };
  void give_back();

  Groups& groups_;
  SharedPrefetch shared_;
  std::map<ConsumerNumber, Place> places_;
  std::map<Place, queue::Unseen> unseen_;  // to be given back
  std::map<GroupId, GoingBack> going_back_;
  // Queues that have not answered yet: what they handed out before they heard is out of order.
  std::shared_ptr<std::map<QueueId, std::uint32_t>> asked_;
};

}  // namespace warren::service
