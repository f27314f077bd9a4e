#include "broker/service/backend/moves/redirects.h"

#include <gtest/gtest.h>

namespace warren::service {
namespace {

class RedirectsTest : public testing::Test {
 protected:
  static constexpr GroupId former{1}, present{2};
  static constexpr QueueId moved{10}, stayed{11};

  RedirectsTest() { redirects_.place(moved, former, present); }
  Redirects::Addressed readdress(queue::ClientCommand command) {
    return redirects_.readdress(former, std::move(command), Milliseconds(5));
  }

  Redirects redirects_;
};

TEST_F(RedirectsTest, ALargeMessageFollowsEachOfItsQueuesUnderAnUploadOfItsOwn) {
  const queue::UploadId upload = queue::upload_of(3, 1);
  const auto parts = readdress(queue::Part{{}, upload, {}, {stayed, moved}});
  ASSERT_EQ(parts.size(), 2u);
  const queue::UploadId redirected = std::get<queue::Part>(parts[1].second).upload;
  EXPECT_EQ(parts[1].first, present);
  EXPECT_NE(redirected, upload);
  EXPECT_EQ(queue::channel_of(redirected), 3u);
  EXPECT_TRUE(redirects_.oldest_upload(moved));

  queue::Publish publish;
  publish.upload = upload;
  publish.queues = {stayed, moved};
  const auto publishes = readdress(publish);
  ASSERT_EQ(publishes.size(), 2u);
  EXPECT_EQ(std::get<queue::Publish>(publishes[0].second).upload, upload);
  EXPECT_EQ(std::get<queue::Publish>(publishes[1].second).upload, redirected);
  EXPECT_FALSE(redirects_.oldest_upload(moved));
}

TEST_F(RedirectsTest, AMessageIdFollowsOnlyIfTheSessionHoldsTheMessage) {
  const MessageId id{EntryIndex(4), Slot(0)};
  const auto ack = [&](CheckoutId checkout) {
    return readdress(queue::Settle{{}, moved, queue::SettleKind::ack, {{id, checkout}}});
  };
  EXPECT_EQ(ack({Term(1), 1}).at(0).first, present);
  EXPECT_TRUE(ack({}).empty());
  EXPECT_TRUE(readdress(queue::ChangeMessage{{}, moved, {}}).empty());
}

TEST_F(RedirectsTest, ASharedPartKeepsThePlaceOfEachKeyThatHoldsIt) {
  using Places = std::vector<Redirects::PartPlace>;
  const MessageId id{EntryIndex(4), Slot(0)};
  const Redirects::PartPlace original{former, id}, first{present, id}, second{GroupId(3), id};
  redirects_.add_part(original, first, 7);
  redirects_.add_part(original, second, 8);
  EXPECT_TRUE(redirects_.new_places_of(original) == (Places{first, second}));
  redirects_.forget_key(8);
  EXPECT_TRUE(redirects_.new_places_of(original) == Places{first});
  redirects_.forget_key(7);
  EXPECT_TRUE(redirects_.new_places_of(original).empty());
}

}  // namespace
}  // namespace warren::service
