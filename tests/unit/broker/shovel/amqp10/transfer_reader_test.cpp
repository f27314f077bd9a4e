#include "broker/shovel/amqp10/transfer_reader.h"

#include <gtest/gtest.h>

#include <filesystem>

namespace warren::shovel {
namespace {

class TransferReaderTest : public testing::Test {
 protected:
  TransferReaderTest() {
    for (int number = 0; number < 50'000; ++number)
      body_ += std::to_string(number);
    amqp10::Writer(payload_).descriptor(amqp10::Descriptor::data).binary(body_);
  }

  // Adds parts until one has to wait. Returns whether the message is complete.
  bool feed() {
    constexpr std::size_t size = 10'000;
    for (; offset_ < payload_.size(); offset_ += size)
      if (!reader_.add({7, std::string_view(payload_).substr(offset_, size), offset_ == 0,
                        offset_ + size >= payload_.size()}))
        return false;
    return true;
  }

  void expect_body_in_file() {
    const Message message = reader_.take();
    EXPECT_EQ(message.tag, 7u);
    EXPECT_EQ(message.body.bytes_in_memory(), 0u);
    EXPECT_TRUE(message.body.read(0, message.body.size()).value().view() == body_);
    EXPECT_EQ(budget_->used_bytes, 0u);
  }

  const std::string directory_ = std::filesystem::temp_directory_path();
  std::shared_ptr<Budget> budget_ = std::make_shared<Budget>(Budget{300'000, directory_});
  std::shared_ptr<Allowance> allowance_ = std::make_shared<Allowance>(budget_);
  TransferReader reader_{allowance_};
  std::string body_, payload_;
  std::size_t offset_ = 0;
};

TEST_F(TransferReaderTest, AGrowingBodyWaitsForEarlierMessagesAndThenMovesToAFile) {
  auto earlier = allowance_->admit(10, 10);
  ASSERT_FALSE(feed());
  EXPECT_EQ(reader_.problem(), "");
  EXPECT_GT(budget_->used_bytes, 80'000u);
  EXPECT_LE(budget_->used_bytes, 100'000u);
  earlier.reset();
  ASSERT_TRUE(feed());
  expect_body_in_file();
}

TEST_F(TransferReaderTest, ContinuesAfterAFileError) {
  budget_->spool_directory = directory_ + "/warren-missing-directory";
  ASSERT_FALSE(feed());
  EXPECT_TRUE(reader_.problem().starts_with("cannot create"));
  budget_->spool_directory = directory_;
  ASSERT_TRUE(feed());
  expect_body_in_file();
}

TEST_F(TransferReaderTest, StopsAtATruncatedMessage) {
  payload_.resize(100);
  EXPECT_FALSE(feed());
  EXPECT_FALSE(feed());
  EXPECT_TRUE(reader_.problem().starts_with("the next message cannot be read"));
}

}  // namespace
}  // namespace warren::shovel
