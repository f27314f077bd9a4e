#include "broker/net/proxy_header.h"

#include <arpa/inet.h>

#include <array>
#include <charconv>
#include <vector>

#include "broker/config/values.h"

namespace warren::net {

namespace {

using namespace std::string_view_literals;

constexpr std::string_view v1_signature = "PROXY ", v2_signature = "\r\n\r\n\0\r\nQUIT\n"sv;
constexpr std::size_t max_v1_bytes = 107, v2_fixed_bytes = 16;
constexpr char v2_local = 0x20, v2_proxy = 0x21, v2_tcp4 = 0x11, v2_tcp6 = 0x21;

std::unexpected<std::string> malformed_header(const std::string& reason) {
  return std::unexpected("the PROXY header " + reason);
}

// REQUIRES: 4 or 16 bytes.
std::string format_address(std::string_view bytes) {
  constexpr std::string_view ipv4_mapped = "\0\0\0\0\0\0\0\0\0\0\xff\xff"sv;
  if (bytes.starts_with(ipv4_mapped)) bytes.remove_prefix(ipv4_mapped.size());
  std::array<char, INET6_ADDRSTRLEN> text{};
  ::inet_ntop(bytes.size() == 4 ? AF_INET : AF_INET6, bytes.data(), text.data(), text.size());
  return text.data();
}

bool read_v1_address(std::string_view text, bool ipv4, std::string& address) {
  std::array<char, 16> bytes{};
  if (text.contains('\0') ||
      ::inet_pton(ipv4 ? AF_INET : AF_INET6, std::string(text).c_str(), bytes.data()) != 1)
    return false;
  address = format_address({bytes.data(), ipv4 ? 4 : bytes.size()});
  return true;
}

bool read_v1_port(std::string_view text, std::uint16_t& port) {
  std::from_chars(text.data(), text.data() + text.size(), port);
  return std::to_string(port) == text;
}

// "PROXY TCP4 SOURCE DESTINATION SOURCE_PORT DESTINATION_PORT\r\n"
ParsedProxyHeader parse_v1(std::string_view bytes) {
  const std::size_t end = bytes.substr(0, max_v1_bytes).find("\r\n");
  if (end == bytes.npos && bytes.size() < max_v1_bytes) return std::nullopt;
  if (end == bytes.npos) return malformed_header("is too long");
  const std::vector<std::string_view> words = config::split(bytes.substr(0, end), ' ');
  ProxyHeader header{end + 2};
  if (words.size() > 1 && words[1] == "UNKNOWN") return header;
  if (words.size() != 6 || (words[1] != "TCP4" && words[1] != "TCP6"))
    return malformed_header("needs TCP4 or TCP6, two addresses and two ports");
  const bool ipv4 = words[1] == "TCP4";
  if (read_v1_address(words[2], ipv4, header.source) &&
      read_v1_address(words[3], ipv4, header.destination) &&
      read_v1_port(words[4], header.source_port) && read_v1_port(words[5], header.destination_port))
    return header;
  return malformed_header("has an invalid address or port");
}

std::uint16_t u16_at(std::string_view bytes, std::size_t at) {
  return static_cast<std::uint16_t>(static_cast<std::uint8_t>(bytes[at]) << 8 |
                                    static_cast<std::uint8_t>(bytes[at + 1]));
}

// signature (12) | command (1) | protocol (1) | length (2) | addresses | ports | ignored extensions
ParsedProxyHeader parse_v2(std::string_view bytes) {
  if (bytes.size() < v2_fixed_bytes) return std::nullopt;
  const char command = bytes[12], protocol = bytes[13];
  const std::size_t size = v2_fixed_bytes + u16_at(bytes, 14);
  if (command != v2_local && command != v2_proxy)
    return malformed_header("has an unknown version or command");
  if (size > max_proxy_header_bytes) return malformed_header("is too long");
  if (bytes.size() < size) return std::nullopt;
  if (command == v2_local || (protocol != v2_tcp4 && protocol != v2_tcp6)) return ProxyHeader{size};
  const std::string_view body = bytes.substr(v2_fixed_bytes, size - v2_fixed_bytes);
  const std::size_t width = protocol == v2_tcp4 ? 4 : 16;
  if (body.size() < 2 * width + 4) return malformed_header("is too short for its addresses");
  return ProxyHeader{size, format_address(body.substr(0, width)),
                     format_address(body.substr(width, width)), u16_at(body, 2 * width),
                     u16_at(body, 2 * width + 2)};
}

}  // namespace

ParsedProxyHeader parse_proxy_header(std::string_view bytes) {
  if (bytes.starts_with(v1_signature)) return parse_v1(bytes);
  if (bytes.starts_with(v2_signature)) return parse_v2(bytes);
  if (v1_signature.starts_with(bytes) || v2_signature.starts_with(bytes)) return std::nullopt;
  return malformed_header("is missing: every address in warren.trusted_proxies must send it");
}

}  // namespace warren::net
