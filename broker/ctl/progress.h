// What verbs are made of: requests that report their own failure, lines for the operator, and the
// wait for work that goes on in the cluster.
#pragma once

#include <boost/json/object.hpp>
#include <functional>
#include <string>

#include "broker/ctl/fields.h"
#include "broker/ctl/options.h"

namespace warren::ctl {

// "/api/users/a%20b"
std::string path_of(std::string_view resource, std::initializer_list<std::string> names);

// What a 404 means to a verb.
struct Missing {
  std::string text;      // empty: the node's program does not know the address
  int code = exit_data;  // exit_ok: no error, and the answer is null
};

// The error is an exit code, and was printed.
using Answer = std::expected<boost::json::value, int>;
inline int code_of(const Answer& answer) {
  return answer ? exit_ok : answer.error();
}
Answer request(const Options& options, const Call& call, const Missing& missing = {});
Answer post(const Options& options, const std::string& path, const boost::json::object& body = {});
Answer fetch(const Options& options, const std::string& path, const Missing& missing = {});
// These two give the exit code.
int put(const Options& options, const std::string& path, const boost::json::object& body,
        const Missing& missing = {});
int erase(const Options& options, const std::string& path, const Missing& missing = {});
// Null: it is not there.
Answer look_up(const Options& options, const std::string& path);
// The queue that the first argument names.
Answer fetch_queue(const Options& options);
Missing no_queue(const Options& options);
Missing no_vhost(const std::string& name);
// Null: the node does not answer it now. Nothing is printed.
boost::json::value peek(const Options& options, const std::string& path);

// The node's name, or its address where it does not tell.
std::string node_name(const Options& options);
inline constexpr char own_node[] = "/api/warren/node";
// The JSON that an argument holds.
Answer json_argument(const Options& options, std::size_t at);

// Not with --quiet, nor in front of what a program is to read.
void say(const Options& options, const std::string& line);
// A result: the text, or with --formatter json the fields and "result": "ok". Gives exit_ok.
int tell(const Options& options, const std::string& text, boost::json::object fields = {});
// The same of a check that failed, on the standard error. Gives exit_unavailable.
int tell_failure(const Options& options, const std::string& text, boost::json::object fields = {});
// Gives exit_ok. `usual`: without --formatter.
int show(const Options& options, const Table& table, Formatter usual = Formatter::table);

// Asks `pending` until it returns no text, and prints each new one. It gives up only where
// --timeout was given: copies may take hours.
int await(const Options& options, const std::function<std::string()>& pending);
inline constexpr char no_answer[] = "the node does not answer";

}  // namespace warren::ctl
