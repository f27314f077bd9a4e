#include <gtest/gtest.h>

#include "broker/amqp10_codec/writer.h"
#include "tests/unit/broker/amqp10_codec/wire_text.h"

namespace warren::amqp10 {
namespace {

bool is_valid(std::string_view bytes) {
  return read_value(bytes).has_value() && bytes.empty();
}

TEST(Amqp10Value, ReadsEveryEncodingOfAScalar) {
  for (const char* zero : {"43", "44", "5000", "600000", "5200", "7000000000", "5300", "5400"})
    EXPECT_EQ(Value::of(wire(zero)).as_unsigned(), 0u) << zero;
  for (const char* negative :
       {"51fe", "61fffe", "54fe", "71fffffffe", "55fe", "81fffffffffffffffe"}) {
    EXPECT_EQ(Value::of(wire(negative)).as_integer(), -2) << negative;
    EXPECT_FALSE(Value::of(wire(negative)).as_unsigned());
  }
  EXPECT_FALSE(Value::of(wire("80 8000000000000000")).as_integer());
  EXPECT_EQ(Value::of(wire("5601")).as_bool(), true);
  EXPECT_EQ(Value::of(wire("42")).as_bool(), false);
  EXPECT_EQ(Value::of(wire("72 3fc00000")).as_double(), 1.5);
  EXPECT_TRUE(Value::of(wire("b3 00000002 'hi'")).as_text() == "hi");
  EXPECT_FALSE(Value::of(wire("a0 02 'hi'")).as_text());
}

TEST(Amqp10Value, ADescriptorIsACodeOrASymbol) {
  for (const char* open : {"005310 45", "00 800000000000000010 45", "00 a30e 'amqp:open:list' 45"})
    EXPECT_EQ(Value::of(wire(open)).descriptor(), Descriptor::open) << open;
  EXPECT_EQ(Value::of(wire("00 a301 'x' 45")).descriptor(), Descriptor::unknown);
}

TEST(Amqp10Value, ReadsAnArrayOfDescribedElements) {
  const std::string array = wire("e0 07 02 005301 52 07 08");
  ASSERT_TRUE(is_valid(array));
  Items items = Value::of(array).items();
  EXPECT_EQ(items.next().as_unsigned(), 7u);
  EXPECT_EQ(encode_value(items.next()), wire("5208"));
  EXPECT_TRUE(items.is_complete());
}

TEST(Amqp10Value, RefusesMalformedValues) {
  for (const char* bad :
       {"", "01", "70 0000", "a1 02 'x'", "b0 ffffffff", "c000", "c0 02 02 40", "c0 03 01 40 40",
        "c0 02 01 4f", "c1 02 01 40", "e0 01 01", "005310", "00 00 40 40 40"})
    EXPECT_FALSE(is_valid(wire(bad))) << bad;
}

TEST(Amqp10Value, LimitsDepthAndCounts) {
  std::string nested = wire("40"), described = nested;
  for (int depth = 1; depth <= value_depth_limit + 1; ++depth) {
    nested = compound("d0", 1, nested);
    described.insert(0, wire("0044"));
    EXPECT_EQ(is_valid(nested), depth <= value_depth_limit);
    EXPECT_EQ(is_valid(described), depth <= value_depth_limit);
  }
  EXPECT_TRUE(is_valid(compound("f0", zero_width_element_limit, wire("40"))));
  EXPECT_FALSE(is_valid(compound("f0", zero_width_element_limit + 1, wire("40"))));
  EXPECT_TRUE(is_valid(compound("f0", 4, wire("e0 02ff40 02ff40 02ff40 02ff40"))));
  EXPECT_FALSE(is_valid(compound("f0", 5, wire("e0 02ff40 02ff40 02ff40 02ff40 020140"))));
  const std::string nulls(value_count_limit, '\x40');
  EXPECT_TRUE(is_valid(compound("d0", nulls.size(), nulls)));
  EXPECT_FALSE(is_valid(compound("d0", nulls.size() + 1, nulls + '\x40')));
}

TEST(Amqp10Writer, UsesTheShortestEncoding) {
  std::string out;
  Writer writer(out);
  writer.u32(0).u32(255).u32(256).u64(1).i32(-128).i32(128).i64(-1).symbol("s");
  writer.end(writer.begin_list());
  writer.end(writer.begin_map());
  EXPECT_EQ(out, wire("43 52ff 7000000100 5301 5480 7100000080 55ff a301's' 45 c10100"));
}

TEST(Amqp10Writer, WidensCompoundsThatOutgrowOneByte) {
  for (std::size_t size = 240; size < 260; ++size) {
    const std::string text(size, 't');
    const std::string_view texts[] = {text};
    std::string out;
    Writer writer(out);
    const auto map = writer.begin_map();
    writer.symbol("k").string_array(texts).end(map);
    ASSERT_TRUE(is_valid(out)) << size;
    EXPECT_EQ(Value::of(out).find("k").items().next().content(), text);
  }
}

TEST(Amqp10Writer, OmitsOnlyTheTrailingNullsOfAComposite) {
  std::string out;
  Writer writer(out);
  const auto list = writer.begin_composite(Descriptor::declare);
  writer.null().descriptor(Descriptor::amqp_value).null().null().null().end(list);
  EXPECT_EQ(out, wire("005331 c0 06 02 40 00537740"));
}

}  // namespace
}  // namespace warren::amqp10
