// ConnectionContext: what the handlers of one connection share. Owned by the connection; lives on
// its reactor.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <typeindex>
#include <utility>
#include <vector>

#include "broker/protocols/kafka/settings.h"
#include "broker/service/client.h"

namespace warren::kafka {

class Handshake;

// State that handlers keep for one connection. It is destroyed when the connection closes, at the
// end of a turn, and while the context is still valid. Its calls have ended by then.
class ConnectionPart {
 public:
  virtual ~ConnectionPart() = default;
  // Called about four times a second.
  virtual void on_tick(BootTime) {}
  // Called at the end of each turn in which the client's WorkBudget was touched, and after writes.
  virtual void go_on() {}
  // While this is true, no further request starts. Touch the client's WorkBudget when that ends.
  virtual bool is_busy() const { return false; }
  // Adds publishers or subscriptions to the connection's listing.
  virtual void describe(const service::ListingRequest&, service::ClientDescription&) const {}
};

// Has at most one part of each type, and creates it on first use.
class ConnectionParts {
 public:
  template <typename Part>
  Part& get(auto& context) {
    for (const auto& [type, part] : parts_)
      if (type == typeid(Part)) return static_cast<Part&>(*part);
    auto created = std::make_unique<Part>(context);
    return static_cast<Part&>(*parts_.emplace_back(typeid(Part), std::move(created)).second);
  }
  // `visit` may create further parts.
  void for_each(auto visit) const {
    for (std::size_t i = 0; i < parts_.size(); ++i)
      visit(*parts_[i].second);
  }
  void clear() {
    while (!parts_.empty())
      parts_.pop_back();
  }

 private:
  std::vector<std::pair<std::type_index, std::unique_ptr<ConnectionPart>>> parts_;
};

struct ConnectionContext {
  const Settings& settings;
  service::Client& client;
  const Listener& listener;  // through which the client came
  const std::string& peer_host;
  // Logs the reason, and closes the connection after the responses that are already in order.
  // Nothing is destroyed during the call.
  std::function<void(const std::string& reason)> fail;
  Handshake* handshake = nullptr;
  // The input that has arrived behind the started requests.
  std::function<std::size_t()> waiting_bytes = [] { return std::size_t{0}; };
  std::uint64_t started_requests = 0, started_bytes = 0;
  service::CallbackGuard callbacks{};  // cut when the calls end, before the parts are destroyed
  ConnectionParts parts{};

  service::ReactorContext& node() const { return client.context(); }
  // Lives until the reactor's next task.
  const catalog::Snapshot& catalog() const { return node().catalog(); }
  const std::string& vhost() const { return client.login().vhost(); }

  // This connection's ConnectionPart of that type, which is constructed from this context.
  template <typename Part>
  Part& part() {
    return parts.get<Part>(*this);
  }
};

}  // namespace warren::kafka
