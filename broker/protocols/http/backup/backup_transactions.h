// Ends Kafka's transactions before their records are replaced or lost. The server's reactor.
#pragma once

#include <boost/asio/awaitable.hpp>

#include "broker/base/ids.h"
#include "broker/protocols/http/context.h"

namespace warren::http {

// Aborts the open transactions of all coordinators that have not failed. Returns false if one of
// them has not answered.
boost::asio::awaitable<bool> abort_open_transactions(Context& context, GroupId failed);

}  // namespace warren::http
