#include "broker/runtime/names.h"

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <sstream>

namespace warren::runtime {

std::vector<std::string> addresses_behind(const std::string& address) {
  if (address.starts_with('[')) return {address};
  const std::size_t colon = address.rfind(':');
  boost::asio::io_context io;
  boost::asio::ip::tcp::resolver resolver(io);
  boost::system::error_code unknown;
  std::vector<std::string> found;
  for (const auto& one :
       resolver.resolve(address.substr(0, colon), address.substr(colon + 1), unknown))
    found.push_back((std::ostringstream() << one.endpoint()).str());
  return found;
}

}  // namespace warren::runtime
