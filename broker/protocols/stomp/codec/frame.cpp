#include "broker/protocols/stomp/codec/frame.h"

#include <fmt/format.h>
#include <algorithm>

#include "broker/base/utf8.h"

namespace warren::stomp {

namespace {

std::unexpected<Failure> malformed_frame(std::string_view detail) {
  return fatal("Malformed frame", std::string(detail));
}

bool is_never_escaped(std::string_view command) {
  return command == "CONNECT" || command == "CONNECTED";
}

// It has no early exit, so that the compiler can vectorize it.
bool has_special_character(std::string_view text) {
  std::uint8_t found = 0;
  for (const char c : text) {
    found |= static_cast<std::int8_t>(c) <= '\r';  // also true for any byte outside ASCII
    found |= c == ':';
    found |= c == '\\';
  }
  return found != 0;
}

bool is_expressible(std::string_view text, Version version) {
  return !text.contains('\0') && (version == Version::v1_0 || is_utf8(text));
}

}  // namespace

std::string_view trimmed(std::string_view text) {
  while (text.starts_with(' '))
    text.remove_prefix(1);
  while (text.ends_with(' '))
    text.remove_suffix(1);
  return text;
}

// Python clients send capitalized values.
std::optional<bool> parse_flag(std::string_view text) {
  text = trimmed(text);
  if (text == "true" || text == "True") return true;
  if (text == "false" || text == "False") return false;
  return std::nullopt;
}

std::vector<std::string_view> split_at_commas(std::string_view text) {
  std::vector<std::string_view> items;
  for (std::size_t at = 0; at <= text.size(); at += items.back().size() + 1)
    items.push_back(text.substr(at, text.find(',', at) - at));
  return items;
}

std::size_t padding_bytes(std::string_view input) {
  std::size_t size = 0;
  while (size < input.size() && (input[size] == '\n' || input[size] == '\r' || input[size] == '\0'))
    ++size;
  return size;
}

Checked<std::size_t> HeadParser::parse(std::string_view input, std::size_t max_bytes,
                                       Version version) {
  input = input.substr(0, max_bytes);
  Checked<std::size_t> size = split_lines(input);
  if (!size) return size;
  if (*size > 0) input = input.substr(0, *size);
  if (input.contains('\0')) return malformed_frame("The frame ends before its empty line.\n");
  if (*size == 0 && input.size() == max_bytes)
    return fatal("Frame too large", fmt::format("The headers exceed {} bytes.\n", max_bytes));
  if (*size == 0) return size;
  if (auto decoded = decode_headers(input, version); !decoded)
    return std::unexpected(decoded.error());
  const std::optional<std::string_view> length = head_.find("content-length");
  head_.content_length = length ? parse_number<std::uint64_t>(*length) : std::nullopt;
  if (length && !head_.content_length) return malformed_frame("'content-length' is not a size.\n");
  return size;
}

Checked<std::size_t> HeadParser::split_lines(std::string_view input) {
  head_.headers.clear();
  for (std::size_t at = 0;;) {
    const std::size_t end = input.find('\n', at);
    if (end == std::string_view::npos) return 0;
    std::string_view line = input.substr(at, end - at);
    if (line.ends_with('\r')) line.remove_suffix(1);
    if (at == 0) {
      head_.command = line;
    } else if (line.empty()) {
      return end + 1;
    } else {
      const std::size_t colon = line.find(':');
      if (colon == std::string_view::npos) return malformed_frame("A header has no colon.\n");
      if (head_.headers.size() == header_limit)
        return fatal("Frame too large", fmt::format("There are over {} headers.\n", header_limit));
      head_.headers.push_back({line.substr(0, colon), line.substr(colon + 1)});
    }
    at = end + 1;
  }
}

// The STOMP command precedes the choice of a version, but exists only in versions with escapes.
Checked<void> HeadParser::decode_headers(std::string_view text, Version version) {
  const bool is_old = version == Version::v1_0 && !head_.is_connect();
  const bool has_escapes = !is_old && !is_never_escaped(head_.command) && text.contains('\\');
  unescaped_.clear();
  if (has_escapes) unescaped_.reserve(text.size());  // keeps the views into it valid
  auto kept = head_.headers.begin();
  for (Header header : head_.headers) {
    if (has_escapes && !(unescape(header.name) && unescape(header.value)))
      return malformed_frame("A header has an undefined escape sequence.\n");
    while (is_old && header.value.starts_with(' '))
      header.value.remove_prefix(1);
    if (std::ranges::find(head_.headers.begin(), kept, header.name, &Header::name) == kept)
      *kept++ = header;
  }
  head_.headers.erase(kept, head_.headers.end());
  return {};
}

bool HeadParser::unescape(std::string_view& text) {
  constexpr std::string_view codes = "nrc\\", characters = "\n\r:\\";
  if (!text.contains('\\')) return true;
  const std::size_t start = unescaped_.size();
  for (std::size_t i = 0; i < text.size(); ++i) {
    if (text[i] != '\\') {
      unescaped_ += text[i];
      continue;
    }
    if (++i == text.size() || !codes.contains(text[i])) return false;
    unescaped_ += characters[codes.find(text[i])];
  }
  text = std::string_view(unescaped_).substr(start);
  return true;
}

void HeadParser::shrink() {
  head_ = Head();
  std::string().swap(unescaped_);
}

HeadWriter::HeadWriter(std::string& out, std::string_view command, Version version)
    : out_(out), version_(is_never_escaped(command) ? Version::v1_0 : version) {
  out_.append(command).push_back('\n');
}

HeadWriter& HeadWriter::add(std::string_view name, std::string_view value) {
  if (!has_special_character(name) && !has_special_character(value)) {
    out_.append(name).push_back(':');
    out_.append(value).push_back('\n');
  } else if (is_expressible(name, version_) && is_expressible(value, version_)) {
    append_escaped(name, true);
    out_ += ':';
    append_escaped(value, false);
    out_ += '\n';
  }
  return *this;
}

// STOMP 1.0 has no escapes. They are still used where a publisher could otherwise forge headers.
void HeadWriter::append_escaped(std::string_view text, bool is_name) {
  for (const char c : text) {
    if (c == '\n')
      out_ += "\\n";
    else if (c == ':' && (is_name || version_ != Version::v1_0))
      out_ += "\\c";
    else if (c == '\\' && version_ != Version::v1_0)
      out_ += "\\\\";
    else if (c == '\r' && version_ == Version::v1_2)
      out_ += "\\r";
    else
      out_ += c;
  }
}

HeadWriter& HeadWriter::add_number(std::string_view name, std::uint64_t value) {
  const fmt::format_int digits(value);
  return add(name, {digits.data(), digits.size()});
}

void HeadWriter::end(std::uint64_t body_bytes) {
  if (body_bytes > 0) add_number("content-length", body_bytes);
  out_ += '\n';
}

Checked<BodyReader::Piece> BodyReader::read(std::string_view input) {
  const std::string_view bytes = input.substr(0, remaining_ ? *remaining_ : input.find('\0'));
  if (remaining_.value_or(bytes.size()) > room_)
    return fatal("Frame too large",
                 "The frame exceeds stomp.max_frame_size, or its body exceeds max_message_size.\n");
  const bool is_last = bytes.size() < input.size();
  if (is_last && input[bytes.size()] != '\0')
    return malformed_frame("The body is longer than 'content-length'.\n");
  room_ -= bytes.size();
  if (remaining_) *remaining_ -= bytes.size();
  return Piece{bytes, is_last};
}

}  // namespace warren::stomp
