// Building blocks for commands: requests that report their own failure, output for the operator,
// and waiting for work in progress in the cluster.
#pragma once

#include <boost/json/object.hpp>
#include <functional>
#include <set>
#include <string>

#include "broker/ctl/format.h"
#include "broker/ctl/options.h"

namespace warren::ctl {

// Builds an escaped path such as "/api/users/a%20b".
std::string path_of(std::string_view resource, std::initializer_list<std::string> names);

// What a 404 means to a command.
struct Missing {
  std::string text;      // empty: the node's version does not have this endpoint
  int code = exit_data;  // exit_ok: no error, and the answer is null
};

// An error is an exit code and has already been printed.
using Answer = std::expected<boost::json::value, int>;
inline int code_of(const Answer& answer) {
  return answer ? exit_ok : answer.error();
}
Answer request(const Options& options, const Call& call, const Missing& missing = {});
// Also adds the warnings of the response to `warnings`.
Answer request(const Options& options, const Call& call, const Missing& missing,
               std::set<std::string>& warnings);
// Also prints them on standard error.
Answer request_with_warnings(const Options& options, const Call& call, const Missing& missing);
Answer post(const Options& options, const std::string& path, const boost::json::object& body = {});
Answer fetch(const Options& options, const std::string& path, const Missing& missing = {});
// These two return the exit code.
int put(const Options& options, const std::string& path, const boost::json::object& body,
        const Missing& missing = {});
int erase(const Options& options, const std::string& path, const Missing& missing = {});
// Returns null if the resource does not exist.
Answer look_up(const Options& options, const std::string& path);
// The queue that the first argument names.
Answer fetch_queue(const Options& options);
Missing no_queue(const Options& options);
Missing no_vhost(const std::string& name);
// Returns null if the node does not answer the request now. Prints nothing.
boost::json::value peek(const Options& options, const std::string& path);

// Returns the node's name, or its address if it does not report a name.
std::string node_name(const Options& options);
inline constexpr char own_node[] = "/api/warren/node";
// The JSON that an argument holds.
Answer json_argument(const Options& options, std::size_t at);

// Prints one line, except with --quiet or before machine-readable output.
void say(const Options& options, const std::string& line);
// Prints a result: the text, or with --formatter json the fields and "result": "ok". Returns
// exit_ok. Line feeds in the text are kept, so pass client-supplied names through cell_text.
int tell(const Options& options, const std::string& text, boost::json::object fields = {});
// The same for a failed check, on standard error. Returns exit_unavailable.
int tell_failure(const Options& options, const std::string& text, boost::json::object fields = {});
// Prints the table and returns exit_ok. `usual` is the format used without --formatter.
int show(const Options& options, const Table& table, Formatter usual = Formatter::table);

// Polls `pending` until it returns an empty text, and prints each new text. It times out only if
// --timeout was given, because moving replicas may take hours.
int await(const Options& options, const std::function<std::string()>& pending);
inline constexpr char no_answer[] = "the node does not answer";

}  // namespace warren::ctl
