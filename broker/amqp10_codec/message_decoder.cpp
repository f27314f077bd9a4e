#include "broker/amqp10_codec/message_decoder.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "broker/amqp10_codec/basic_view.h"

namespace warren::amqp10 {

namespace {

std::unexpected<AmqpError> metadata_too_large() {
  return failure(
      condition::message_size_exceeded,
      fmt::format("the message's properties and annotations exceed {} bytes or {} values",
                  metadata_bytes_limit, value_count_limit));
}

}  // namespace

// Collects the body. If it may borrow, it copies only once the body turns out not to be contiguous.
class MessageDecoder::BodySink {
 public:
  BodySink(std::string& copy, bool may_borrow) : copy_(copy), borrowing_(may_borrow) {}

  void append(std::string_view bytes) {
    if (bytes.empty()) return;
    if (!borrowing_) {
      copy_.append(bytes);
    } else if (borrowed_.empty()) {
      borrowed_ = bytes;
    } else if (borrowed_.data() + borrowed_.size() == bytes.data()) {
      borrowed_ = {borrowed_.data(), borrowed_.size() + bytes.size()};
    } else {
      borrowing_ = false;
      copy_.append(borrowed_).append(bytes);
    }
  }
  std::string_view view() const { return borrowing_ ? borrowed_ : std::string_view(copy_); }

 private:
  std::string& copy_;
  std::string_view borrowed_;
  bool borrowing_;
};

Expected<std::string_view> MessageDecoder::decode(std::string_view payload) {
  begin();
  BodySink body(joined_body_, true);
  if (auto consumed = consume(payload, body); !consumed)
    return std::unexpected(std::move(consumed.error()));
  if (auto finished = finish(); !finished) return std::unexpected(std::move(finished.error()));
  return body.view();
}

void MessageDecoder::begin() {
  for (std::string* buffer : {&head_, &prefix_, &raw_properties_, &native_, &joined_body_})
    clear_buffer(*buffer);
  sections_.body_kind = section_ = Descriptor::unknown;
  section_bytes_left_ = metadata_bytes_ = unstored_bytes_ = footer_bytes_ = 0;
}

Expected<void> MessageDecoder::add(std::string_view part, std::string& body) {
  BodySink sink(body, false);
  return consume(part, sink);
}

Expected<void> MessageDecoder::finish() {
  if (section_bytes_left_ > 0 || !prefix_.empty())
    return failure(condition::decode_error, "the message ends inside a section");
  if (!has_head()) {
    if (auto converted = convert_head(Descriptor::data); !converted) return converted;
    // The specification requires a body, but a plain JMS Message has none.
    if (sections_.message_annotations.find("x-opt-jms-msg-type").is_null())
      return failure(condition::decode_error, "the message has no body");
  }
  if (footer_bytes_ > 0) {
    std::string_view footer = native().substr(native_.size() - footer_bytes_);
    if (auto read = read_value(footer); !read) return std::unexpected(std::move(read.error()));
  }
  return {};
}

std::size_t MessageDecoder::memory_bytes() const {
  return head_.capacity() + prefix_.capacity() + raw_properties_.capacity() + native_.capacity() +
         joined_body_.capacity();
}

Expected<void> MessageDecoder::consume(std::string_view part, BodySink& body) {
  while (!part.empty()) {
    if (section_bytes_left_ == 0)
      if (auto read = read_prefix(part, body); !read) return read;
    const std::size_t count = std::min(section_bytes_left_, part.size());
    store(part.substr(0, count), false, body);
    part.remove_prefix(count);
    section_bytes_left_ -= count;
  }
  return {};
}

// Reads a section up to its content, or buffers what has arrived of that.
Expected<void> MessageDecoder::read_prefix(std::string_view& part, BodySink& body) {
  constexpr std::size_t step_bytes = 256;  // more than nearly any prefix, and cheap to copy
  const std::size_t buffered = prefix_.size();
  std::string_view start = part;
  if (buffered > 0) start = prefix_.append(part.substr(0, step_bytes));
  const Extent extent = extent_of(start);
  if (extent.status == Extent::Status::incomplete) {
    if (buffered == 0) prefix_ = part;
    part.remove_prefix(prefix_.size() - buffered);
    return {};
  }
  if (auto begun = begin_section(start, extent); !begun) return begun;
  store(start.substr(0, extent.prefix_bytes), true, body);
  part.remove_prefix(extent.prefix_bytes - buffered);
  prefix_.clear();
  return {};
}

Expected<void> MessageDecoder::begin_section(std::string_view start, const Extent& extent) {
  const Descriptor kind = descriptor_at(start);
  if (auto checked = check_section(section_, kind, extent); !checked) return checked;
  section_ = kind;
  section_bytes_left_ = extent.content_bytes;

  const std::size_t size = extent.prefix_bytes + extent.content_bytes;
  if (kind < Descriptor::message_annotations) unstored_bytes_ += size;
  if (kind == Descriptor::footer && sections_.body_kind == Descriptor::data) footer_bytes_ = size;
  if (kind == Descriptor::data) metadata_bytes_ += extent.prefix_bytes;
  if (!is_body_section(kind)) metadata_bytes_ += size;
  if (metadata_bytes_ > metadata_bytes_limit) return metadata_too_large();
  if (is_body_section(kind) && !has_head()) return convert_head(kind);
  return {};
}

Expected<void> MessageDecoder::convert_head(Descriptor body_kind) {
  Expected<Sections> sections = decode_sections(head_);
  if (!sections) return std::unexpected(std::move(sections.error()));
  // The user-id is verified in the 0-9-1 properties, so it must not be left out of them.
  if (sections->properties.user_id.value_or("").size() > UINT8_MAX)
    return failure(condition::decode_error, "the user-id is longer than 255 bytes");
  sections->body_kind = body_kind;
  append_basic_view(raw_properties_, *sections);
  const Result<amqp::PropertyScan> scanned = amqp::scan_properties(raw_properties_);
  if (!scanned || raw_properties_.size() > metadata_bytes_limit) return metadata_too_large();
  sections_ = *sections;
  scan_ = *scanned;
  native_.push_back(native_format_tag);
  native_.append(head_, unstored_bytes_);
  return {};
}

void MessageDecoder::store(std::string_view bytes, bool is_prefix, BodySink& body) {
  if (!has_head())
    head_.append(bytes);
  else if (sections_.body_kind == Descriptor::data && (is_prefix || section_ == Descriptor::footer))
    native_.append(bytes);
  else
    body.append(bytes);
}

}  // namespace warren::amqp10
