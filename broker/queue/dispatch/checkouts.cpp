#include "broker/queue/dispatch/checkouts.h"

#include <algorithm>

#include "broker/base/check.h"

namespace warren::queue {

void Checkouts::insert(MessageId message, const Checkout& checkout) {
  if (empty()) {
    single_.emplace_back(message, checkout);
  } else {
    const bool inserted = !is_single(message) && others_.edit().emplace(message, checkout).second;
    CHECK(inserted, "message {}/{} is checked out twice", message.entry, message.slot);
  }
  if (!checkout.settling) ++held_;
  if (checkout.ahead) ++ahead_;
  octets_ += checkout.size;
}

const Checkout* Checkouts::find(MessageId message) const {
  if (is_single(message)) return &single_[0].second;
  auto it = others_->find(message);
  return it == others_->end() ? nullptr : &it->second;
}

Checkout& Checkouts::at(MessageId message) {
  if (is_single(message)) return single_[0].second;
  auto& others = others_.edit();
  auto it = others.find(message);
  CHECK(it != others.end(), "message {}/{} is not checked out", message.entry, message.slot);
  return it->second;
}

void Checkouts::renew(MessageId message, CheckoutId id, CheckoutId before) {
  Checkout& checkout = at(message);
  CHECK(!checkout.settling, "message {} is not held", message.entry);
  checkout.id = id;
  checkout.before = before;
}

void Checkouts::start_settling(MessageId message, bool charged, bool returning) {
  Checkout& checkout = at(message);
  CHECK(!checkout.settling, "message {}/{}", message.entry, message.slot);
  checkout.settling = true;
  checkout.charged = charged;
  checkout.returning = returning;
  --held_;
}

void Checkouts::pass(MessageId message) {
  Checkout& checkout = at(message);
  CHECK(checkout.ahead, "message {}/{}", message.entry, message.slot);
  checkout.ahead = false;
  --ahead_;
}

Checkout Checkouts::erase(MessageId message) {
  Checkout checkout;
  if (is_single(message)) {
    checkout = single_[0].second;
    single_.clear();
  } else {
    auto& others = others_.edit();
    auto it = others.find(message);
    CHECK(it != others.end(), "message {}/{} is not checked out", message.entry, message.slot);
    checkout = it->second;
    others.erase(it);
  }
  if (!checkout.settling) --held_;
  if (checkout.ahead) --ahead_;
  octets_ -= checkout.size;
  return checkout;
}

// The map's own order never shows: what leaves here is sorted.
std::vector<Checkouts::Item> Checkouts::all() const {
  std::vector<Item> found = single_;
  found.insert(found.end(), others_->begin(), others_->end());
  std::sort(found.begin(), found.end(),
            [](const Item& a, const Item& b) { return a.first < b.first; });
  return found;
}

std::vector<Checkouts::Item> Checkouts::of(SessionId session) const {
  std::vector<Item> found;
  if (!single_.empty() && single_[0].second.session == session) found = single_;
  for (const auto& item : *others_)
    if (item.second.session == session) found.push_back(item);
  std::sort(found.begin(), found.end(),
            [](const Item& a, const Item& b) { return a.first < b.first; });
  return found;
}

}  // namespace warren::queue
