#include "broker/queue/dispatch/checkouts.h"

#include "broker/base/check.h"

namespace warren::queue {

void Checkouts::insert(MessageId message, const Checkout& checkout) {
  const bool inserted = checkouts_.insert(message, checkout);
  CHECK(inserted, "message {}/{} is checked out twice", message.entry, message.slot);
  if (!checkout.settling) ++held_;
  if (checkout.ahead) ++ahead_;
  octets_ += checkout.size;
}

Checkout& Checkouts::at(MessageId message) {
  Checkout* checkout = checkouts_.find(message);
  CHECK(checkout != nullptr, "message {}/{} is not checked out", message.entry, message.slot);
  return *checkout;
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
  const Checkout checkout = at(message);
  checkouts_.erase(message);
  if (!checkout.settling) --held_;
  if (checkout.ahead) --ahead_;
  octets_ -= checkout.size;
  return checkout;
}

std::vector<Checkouts::Item> Checkouts::all() const {
  std::vector<Item> found;
  checkouts_.for_each(
      [&](MessageId message, const Checkout& checkout) { found.emplace_back(message, checkout); });
  return found;
}

std::vector<Checkouts::Item> Checkouts::of(SessionId session) const {
  std::vector<Item> found;
  checkouts_.for_each([&](MessageId message, const Checkout& checkout) {
    if (checkout.session == session) found.emplace_back(message, checkout);
  });
  return found;
}

}  // namespace warren::queue
