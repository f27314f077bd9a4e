// SessionRemover: makes the end of a web session final on all nodes, by deleting it from the
// catalog. While that is impossible, it keeps the ended sessions in a file and tries again, so that
// neither a restart nor the return of the quorum brings one back. Owned by ApiState; the server's
// reactor.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <functional>

#include "broker/base/result.h"
#include "broker/protocols/http/context.h"
#include "broker/protocols/http/web/session_store.h"

namespace warren::http {

// Without a quorum, a change of the catalog would only time out.
bool can_share_sessions(const Context& context);

class SessionRemover {
 public:
  // Replaces the file's contents durably. It runs on a background thread.
  using Save = std::function<Result<void>(const SessionStore::Names&)>;

  explicit SessionRemover(SessionStore& sessions) : sessions_(sessions) {}

  // Takes over what the node's previous run has saved. Any thread, before the server listens.
  void start(const Context& context, SessionStore::Names saved, Save save);
  // Returns true if all sessions that have ended so far are out of the catalog. The others are
  // saved, and removed later.
  boost::asio::awaitable<bool> remove_now(const Context& context);
  void remove_in_background(const Context& context);

 private:
  boost::asio::awaitable<bool> delete_parameters(const Context& context);
  boost::asio::awaitable<void> save(const Context& context);
  boost::asio::awaitable<void> retry(const Context& context);

  SessionStore& sessions_;
  Save save_;
  SessionStore::Names saved_;
  bool is_retrying_ = false;
};

}  // namespace warren::http
