// Requests whose work goes on in the cluster, and the wait for its end.
#pragma once

#include <boost/json/object.hpp>
#include <functional>
#include <string>

#include "broker/ctl/options.h"

namespace warren::ctl {

// The error is an exit code, and was printed.
using Answer = std::expected<boost::json::value, int>;
Answer post(const Options& options, const std::string& path, const boost::json::object& body = {});
Answer fetch(const Options& options, const std::string& path);
// Null: the node does not answer it now. Nothing is printed.
boost::json::value peek(const Options& options, const std::string& path);

void say(const Options& options, const std::string& line);
// Asks `pending` until it returns no text, and prints each new one. It gives up only where
// --timeout was given: copies may take hours.
int await(const Options& options, const std::function<std::string()>& pending);
inline constexpr char no_answer[] = "the node does not answer";

}  // namespace warren::ctl
