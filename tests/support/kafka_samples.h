// Encodes Kafka's requests as a client would, and makes a sample of any of them. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <vector>

#include "broker/protocols/kafka/codec/frame.h"

namespace warren::tests {

// Gives every field of every version a value, and every array two elements.
class KafkaSampler {
 public:
  explicit KafkaSampler(kafka::Version version) : version_(version) {}

  kafka::Version version() const { return version_; }
  void operator()(auto&... values) { (fill(values), ...); }
  void since(kafka::Version, auto&... values) { (fill(values), ...); }
  void until(kafka::Version, auto&... values) { (fill(values), ...); }
  void between(kafka::Version, kafka::Version, auto&... values) { (fill(values), ...); }

 private:
  template <typename T>
  void fill(T& value) {
    if constexpr (std::is_integral_v<T> || std::is_enum_v<T>)
      value = static_cast<T>(++last_ % 100 + 1);
    else if constexpr (std::is_assignable_v<T&, std::string_view>)
      value = std::string_view("text");
    else
      T::fields(value, *this);
  }
  template <typename T>
  void fill(std::vector<T>& values) {
    values.resize(2);
    for (T& value : values)
      fill(value);
  }
  template <typename T>
  void fill(std::optional<T>& value) {
    fill(value.emplace());
  }
  void fill(Bytes& value) { value = Bytes::copy_of("bytes"); }
  void fill(kafka::Uuid& value) { (*this)(value.high, value.low); }

  kafka::Version version_;
  int last_ = 0;
};

// What follows the client id.
template <typename Request>
std::string encode_kafka_body(const Request& request, kafka::Version version) {
  kafka::Pieces out;
  kafka::Writer writer(out, version, Request::api.is_flexible(version));
  writer.write_tagged_fields();
  writer(request);
  return out.joined();
}

template <typename Request>
std::string sample_kafka_body(kafka::Version version) {
  Request request;
  KafkaSampler{version}(request);
  return encode_kafka_body(request, version);
}

template <typename Request>
std::string encode_kafka_frame(const Request& request, kafka::Version version,
                               std::int32_t correlation_id) {
  kafka::Pieces out;
  kafka::Writer(out, 0, false)(std::uint32_t{0}, Request::api.key, version, correlation_id,
                               std::string_view("test"));
  out.append(encode_kafka_body(request, version));
  kafka::end_response(out);  // which sets the size
  return out.joined();
}

}  // namespace warren::tests
