#include "broker/protocols/http/body.h"

#include <fmt/format.h>
#include <algorithm>
#include <array>
#include <boost/json/stream_parser.hpp>

#include "broker/base/utf8.h"

namespace warren::http {

namespace {

// A table of AMQP has up to 32, and lies some levels deep in what is exported.
constexpr std::size_t most_levels = 64;

// `read` is what the parser took, and `rest` begins where it stopped.
std::string fault_at(std::string_view read, std::string_view rest,
                     const boost::system::error_code& error) {
  read = read.substr(0, read.find_last_not_of(" \t\r\n") + 1);
  if (rest.empty()) return "it ends too early";
  if (read.ends_with(',') && (rest[0] == ']' || rest[0] == '}'))
    return fmt::format("no comma may stand before '{}'", rest[0]);
  if (rest.starts_with("\xff\xfe") || rest.starts_with("\xfe\xff"))
    return "it is UTF-16; save it as UTF-8";
  if (read.starts_with('-') && read.size() <= 2 && rest[0] == '-')
    return "the form has no field 'file'";
  if (rest[0] == '/' || rest[0] == '#') return "JSON has no comments";
  if (rest[0] == '\'') return "texts stand in double quotes";
  if (static_cast<unsigned char>(rest[0]) >= 0x80 && !is_utf8(rest.substr(0, rest.find('"'))))
    return "it is not UTF-8; save it in that encoding";
  if (std::string_view("\"{[").contains(rest[0]) && !read.empty() &&
      !std::string_view(",:{[").contains(read.back()))
    return "a comma or a colon is missing before this";
  return error.message();
}

// Old editors end a line with a lone CR.
char line_end_of(std::string_view text) {
  return text.contains('\n') ? '\n' : '\r';
}

bool is_file_field(std::string_view head) {
  return std::ranges::any_of(std::array{" name=\"file\"", ";name=\"file\"", " name=file;",
                                        ";name=file;", " name=file\r", ";name=file\r"},
                             [head](const char* form) { return head.contains(form); });
}

}  // namespace

std::expected<boost::json::value, std::string> parse_json(std::string_view text) {
  if (text.starts_with("\xef\xbb\xbf")) text.remove_prefix(3);
  boost::json::stream_parser parser({}, {.max_depth = most_levels});
  boost::system::error_code error;
  const std::string_view read = text.substr(0, parser.write(text.data(), text.size(), error));
  if (!error) parser.finish(error);
  if (!error) return parser.release();
  const char end = line_end_of(text);
  return std::unexpected(fmt::format("line {}, column {}: {}", std::ranges::count(read, end) + 1,
                                     read.size() - read.rfind(end),
                                     fault_at(read, text.substr(read.size()), error)));
}

std::string_view uploaded_file(std::string_view body) {
  if (!body.starts_with("--")) return body;
  const std::string delimiter =
      fmt::format("\r\n{}", body.substr(0, std::min<std::size_t>(body.find('\r'), 72)));
  for (std::size_t at = 0, end = 0; (end = body.find(delimiter, at)) != std::string_view::npos;
       at = end + delimiter.size()) {
    const std::string_view part = body.substr(at, end - at);
    const std::size_t head = part.find("\r\n\r\n");
    if (head != std::string_view::npos && is_file_field(part.substr(0, head + 1)))
      return part.substr(head + 4);
  }
  return body;
}

}  // namespace warren::http
