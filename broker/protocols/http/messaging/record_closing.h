// Records a request to close connections for the nodes that it has not reached, as
// catalog/missed_closings.h describes. The server's reactor.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <set>
#include <string>

#include "broker/base/result.h"
#include "broker/catalog/missed_closings.h"
#include "broker/protocols/http/context.h"

namespace warren::http {

// `closing` needs neither node nor index, and its views must outlive the call. Error: 541, it may
// not be recorded for some of the nodes.
boost::asio::awaitable<Result<void>> record_closing(Context& context, std::set<std::string> nodes,
                                                    catalog::MissedClosing closing);

}  // namespace warren::http
