// Kafka's requests and record batches. The input's first two bytes choose a request and a version.
// The rest is used as its body, as changes to a valid body, as a record batch, and as a SASL
// message. A decoded request survives encoding, and an accepted batch can be read.
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "broker/base/check.h"
#include "broker/protocols/kafka/codec/bearer_token.h"
#include "broker/protocols/kafka/codec/request_list.h"
#include "broker/records/kafka/record_reader.h"
#include "broker/records/kafka/validation.h"
#include "tests/support/kafka_samples.h"

using namespace warren;
using namespace warren::kafka;

namespace {

template <typename Request>
void check_body(const std::string& body, Version version) {
  const RequestFrame frame{.version = version, .rest = Bytes(body)};
  Request request, again;
  if (!decode_request(frame, request)) return;
  const RequestFrame encoded{.version = version,
                             .rest = Bytes(tests::encode_kafka_body(request, version))};
  CHECK(decode_request(encoded, again).has_value());
  CHECK(tests::encode_kafka_body(again, version) == encoded.rest.view());
}

template <typename Request>
void check_request(std::uint8_t choice, std::string_view input) {
  constexpr Api api = Request::api;
  const auto version = static_cast<Version>(api.min + choice % (api.max - api.min + 1));
  check_body<Request>(std::string(input), version);
  std::string changed = tests::sample_kafka_body<Request>(version);
  constexpr std::size_t most_changes = 4;
  for (std::size_t i = 0; i < most_changes && 2 * i + 1 < input.size() && !changed.empty(); ++i) {
    changed[static_cast<std::uint8_t>(input[2 * i]) % changed.size()] = input[2 * i + 1];
    check_body<Request>(changed, version);
  }
}

std::uint32_t bitwise_crc32c(std::string_view bytes) {
  std::uint32_t crc = ~0u;
  for (const char byte : bytes) {
    crc ^= static_cast<std::uint8_t>(byte);
    for (int bit = 0; bit < 8; ++bit)
      crc = crc >> 1 ^ (crc & 1) * 0x82f63b78u;
  }
  return ~crc;
}

// A changed batch would otherwise fail at its length or its CRC.
std::string with_length_and_checksum(std::string batch) {
  if (batch.size() < records::kafka::head_bytes) return batch;
  const auto store = [&batch](std::size_t position, std::uint32_t value) {
    for (std::size_t i = 0; i < 4; ++i)
      batch[position + i] = static_cast<char>(value >> (24 - 8 * i));
  };
  store(8, static_cast<std::uint32_t>(batch.size() - 12));
  store(17, bitwise_crc32c(std::string_view(batch).substr(records::kafka::checksummed_from)));
  return batch;
}

void check_batch(const std::string& batch) {
  const auto verdict = records::kafka::check_record_batch(batch, {});
  const std::string& stored = verdict && !verdict->rewritten.empty() ? verdict->rewritten : batch;
  records::kafka::RecordReader reader(stored);
  std::uint32_t count = 0;
  for (records::kafka::Record record; reader.next(record); ++count) {
    std::uint32_t headers = 0;
    while (records::kafka::take_header(record.headers))
      ++headers;
    CHECK(headers == record.header_count);
  }
  if (verdict) CHECK(reader.result().has_value() && count == verdict->header.records);
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  static const auto checks = [] {
    std::vector<void (*)(std::uint8_t, std::string_view)> all;
    for_each_request([&]<typename Request>(std::type_identity<Request>) {
      all.push_back(check_request<Request>);
    });
    return all;
  }();
  if (size < 2) return 0;
  const std::string_view input(reinterpret_cast<const char*>(data) + 2, size - 2);
  // The sum lets a change anywhere in a small corpus reach every request and version.
  std::size_t sum = 0;
  for (const char byte : input)
    sum += static_cast<std::uint8_t>(byte);
  checks[(data[0] + sum) % checks.size()](static_cast<std::uint8_t>(data[1] + sum / checks.size()),
                                          input);
  if (const auto frame = split_request(Bytes::copy_of(input)))
    CHECK(frame->client_id.size() + frame->rest.size() < input.size());
  check_batch(with_length_and_checksum(std::string(input)));
  if (const auto bearer = parse_bearer_token(input)) CHECK(!bearer->token.contains('\1'));
  return 0;
}
