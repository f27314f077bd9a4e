#include "broker/records/filter_values.h"

#include <algorithm>
#include <utility>

#include "broker/amqp10_codec/basic_view.h"
#include "broker/amqp_codec/table.h"

namespace warren::records {

// Entries before the first value have written no number, so that unfiltered batches cost nothing.
void FilterValuesWriter::add_number(std::optional<std::string_view> value) {
  if (numbers_.empty()) entry_numbers_.raw(std::string(entries_, '\0'));
  if (!value) return entry_numbers_.varint(0);
  auto known = numbers_.find(*value);
  if (known == numbers_.end()) {
    known = numbers_.emplace(*value, static_cast<std::uint32_t>(numbers_.size() + 1)).first;
    values_.string(*value);
  }
  entry_numbers_.varint(known->second);
}

std::string FilterValuesWriter::finish() {
  ByteWriter out;
  if (!numbers_.empty()) {
    out.varint(numbers_.size());
    out.raw(values_.str());
    out.boolean(has_unfiltered_);
    if (has_unfiltered_ || numbers_.size() > 1) out.raw(entry_numbers_.str());
  }
  *this = {};
  return out.take();
}

FilterValuesReader::FilterValuesReader(std::string_view encoded) : numbers_(encoded) {
  if (encoded.empty() || encoded == unknown_filter_values) return;
  for (std::uint64_t left = numbers_.varint(); left > 0 && numbers_.ok(); --left)
    values_.push_back(numbers_.string());
  const bool has_unfiltered = numbers_.boolean();
  all_same_ = values_.size() == 1 && !has_unfiltered;
  ok_ = numbers_.ok() && !values_.empty();
}

std::optional<std::string_view> FilterValuesReader::next() {
  if (!ok_ || values_.empty()) return std::nullopt;
  const std::uint64_t number = all_same_ ? 1 : numbers_.varint();
  ok_ = numbers_.ok() && number <= values_.size();
  if (!ok_ || number == 0) return std::nullopt;
  return values_[number - 1];
}

// As in RabbitMQ, an empty value also counts as none.
bool matches_filter(std::string_view encoded, std::span<const std::string> wanted,
                    bool match_unfiltered) {
  if (encoded.empty()) return match_unfiltered;
  if (encoded == unknown_filter_values) return true;
  ByteReader in(encoded);
  for (std::uint64_t left = in.varint(); left > 0 && in.ok(); --left) {
    const std::string_view value = in.string();
    if (value.empty() && match_unfiltered) return true;
    if (std::binary_search(wanted.begin(), wanted.end(), value, std::less<>())) return true;
  }
  return match_unfiltered && in.boolean();
}

std::optional<std::string_view> filter_value_of(std::string_view properties) {
  amqp::TableWalk headers(amqp10::read_basic_view(properties).headers);
  for (amqp::TableWalk::RawField header; headers.next(header);)
    if (header.name == filter_value_key && (header.type == 'S' || header.type == 'x'))
      return amqp::WireReader(header.value).long_string();
  return std::nullopt;
}

}  // namespace warren::records
