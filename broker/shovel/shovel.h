// Shovel: one dynamic shovel at work. It declares its ends, carries messages, and begins again
// after a fault. It does not decide where it runs. One thread.
#pragma once

#include <boost/asio/any_io_executor.hpp>
#include <boost/asio/awaitable.hpp>
#include <boost/json/object.hpp>
#include <functional>
#include <memory>
#include <string>

#include "broker/shovel/forwarding.h"

namespace warren::shovel {

class Shovel {
 public:
  // Gives a URI without a host the address of this broker, and a login there.
  using Localise = std::function<Outcome<Uri>(Uri)>;

  Shovel(const boost::asio::any_io_executor& executor, Identity identity, Definition definition,
         Localise localise);
  Shovel(Shovel&&) noexcept = default;
  // Stops it at once: the source takes back what is not acknowledged.
  ~Shovel();

  // Until it is stopped or finished. The coroutine may outlive this.
  boost::asio::awaitable<void> run();

  // It has carried what `src-delete-after` asks for, and is to be deleted.
  bool is_finished() const;
  // Its part of a row of GET /api/shovels.
  boost::json::object status() const;

 private:
  class Work;
  std::shared_ptr<Work> work_;
};

}  // namespace warren::shovel
