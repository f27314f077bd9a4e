// Fields of the HTTP API's answers. One that is absent, or of another type, reads as empty: a node
// may run an older program. `path` is dotted; empty: the value itself. Pure.
#pragma once

#include <boost/json/value.hpp>
#include <cstdint>
#include <string>
#include <string_view>

namespace warren::ctl {

const boost::json::value& at(const boost::json::value& value, std::string_view path);
const boost::json::array& list_at(const boost::json::value& value, std::string_view path = "");
// A string as it is; anything else as a table shows it.
std::string text_at(const boost::json::value& value, std::string_view path = "");
std::int64_t number_at(const boost::json::value& value, std::string_view path = "");
bool is_true(const boost::json::value& value, std::string_view path);

}  // namespace warren::ctl
