// RecordToView: converts Kafka's records to views. It reuses its buffers for the next record. Pure:
// any thread, one at a time.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "broker/amqp10_codec/basic_view.h"
#include "broker/records/kafka/record.h"
#include "broker/records/record_view.h"

namespace warren::records::kafka {

class RecordToView {
 public:
  // `stream` is the routing key of a record that names none. `user` has produced the records, and
  // is the only user-id that they can get. Both must outlive this.
  RecordToView(std::string_view stream, std::string_view user) : stream_(stream), user_(user) {}

  // The result lives until the next call, and may point into `record`. Its properties always fit
  // into a header frame.
  RecordView convert(const Record& record);

 private:
  struct NumberedHeader {
    Header header;
    std::size_t number = 0;  // its place in the record
  };
  using SameName = std::span<const NumberedHeader>;

  void add_own_fields(const Record& record, bool has_key);
  bool add_headers(const Record& record);
  void add_headers_of_one_name(SameName headers);
  bool take_property(const Header& header);
  void write_properties();

  const std::string_view stream_, user_;
  RecordView view_;
  amqp10::BasicView basic_;
  std::vector<NumberedHeader> sorted_;
  std::vector<SameName> names_;
  std::string fields_, others_, properties_;
};

}  // namespace warren::records::kafka
