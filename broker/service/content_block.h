// ContentBlock: decides where the octets of a published message lie. Messages that are decided
// together share buffers, which double in size: so there are few allocations, and a buffer keeps
// little alive beside its messages. Pure: any thread, one at a time.
#pragma once

#include <cstddef>
#include <memory>
#include <span>
#include <string_view>
#include "broker/queue/content.h"
#include "broker/service/message.h"

namespace warren::service {

class ContentBlock {
 public:
  // Copies the message, with other properties. A long body that has an owner stays where it is.
  queue::Content place(const Message& message, std::string_view properties);

 private:
  std::string_view append(std::string_view octets);

  std::shared_ptr<char[]> buffer_;
  std::span<char> free_;
  std::size_t placed_ = 0;  // octets, in all buffers
};

// In a buffer of its own: for a message that may wait long.
inline queue::Content make_content(const Message& message, std::string_view properties) {
  return ContentBlock().place(message, properties);
}

}  // namespace warren::service
