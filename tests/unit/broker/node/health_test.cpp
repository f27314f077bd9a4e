#include "broker/node/health.h"

#include <gmock/gmock.h>

#include "broker/runtime/system_clock.h"
#include "tests/support/fake_door.h"
#include "tests/support/guests.h"

namespace warren {
namespace {

using testing::HasSubstr;

class HealthTest : public testing::Test {
 protected:
  ~HealthTest() override { reactor_.stop(); }

  void serve() {
    status_.serving = true;
    status_.routes_until = runtime::boot_now() + std::chrono::hours(1);
    health_.set_front_end(std::make_shared<inspect::FrontEnd>(service::ClientRegistry(contexts_)));
  }
  void become_ready() {
    serve();
    health_.set_missing("");
    ASSERT_EQ(health_.not_serving_reason(), "");
  }

  tests::Guests guests_;
  runtime::Reactor reactor_{"test"};
  tests::FakeDoor door_{reactor_};
  service::ReactorContexts contexts_{{{reactor_, door_, door_}}, service::Settings(), guests_};
  const config::Settings settings_{};
  cluster::NodeStatus status_;
  tls::CertificateWatch certificates_;
  Health health_{settings_, status_, certificates_};
};

TEST_F(HealthTest, AStartingNodeSaysWhatItWaitsFor) {
  EXPECT_THAT(health_.not_serving_reason(), HasSubstr("starting or stopping"));
  status_.wait_for("the other nodes");
  EXPECT_EQ(health_.not_serving_reason(), "the other nodes");
}

TEST_F(HealthTest, IsNotReadyUntilItsReplicasHaveCaughtUp) {
  serve();
  EXPECT_NE(health_.not_serving_reason(), "");
  health_.set_missing("group 1 is behind");
  EXPECT_EQ(health_.not_serving_reason(), "group 1 is behind");
  health_.set_missing("");
  EXPECT_EQ(health_.not_serving_reason(), "");
}

TEST_F(HealthTest, IsNotReadyWithoutAFrontEnd) {
  become_ready();
  health_.set_front_end(nullptr);
  EXPECT_THAT(health_.not_serving_reason(), HasSubstr("stopping"));
}

TEST_F(HealthTest, IsNotReadyOnceTheRoutingLeaseHasLongExpired) {
  become_ready();
  status_.routes_until = runtime::boot_now() - std::chrono::seconds(2);
  EXPECT_THAT(health_.unhealthy_reason(), HasSubstr("no routing lease"));
}

TEST_F(HealthTest, ADrainedNodeIsHealthyButTakesNoClients) {
  become_ready();
  status_.drained = true;
  EXPECT_THAT(health_.not_serving_reason(), HasSubstr("drained"));
  EXPECT_EQ(health_.unhealthy_reason(), "");
}

TEST_F(HealthTest, AStoppingNodeIsReadyUntilItGoes) {
  become_ready();
  health_.set_leaving(cluster::Leaving::claiming);
  EXPECT_EQ(health_.not_serving_reason(), "");
  health_.set_leaving(cluster::Leaving::gone);
  status_.drained = true;
  EXPECT_EQ(health_.not_serving_reason(), "this node is stopping");
}

TEST_F(HealthTest, ReportsNoMemoryAlarmWhileItCatchesUp) {
  health_.set_resource_alarms(true, true);
  EXPECT_FALSE(health_.resources().memory_alarm);
  EXPECT_TRUE(health_.resources().disk_alarm);
  health_.set_missing("");
  EXPECT_TRUE(health_.resources().memory_alarm);
}

TEST_F(HealthTest, ReportsTheConfiguredLimitsUntilTheyAreChanged) {
  EXPECT_EQ(health_.resources().memory_limit, settings_.memory_limit);
  health_.set_memory_limit(1);
  health_.set_disk_free_limit(2);
  EXPECT_EQ(health_.resources().memory_limit, 1u);
  EXPECT_EQ(health_.resources().disk_free_limit, 2u);
}

TEST_F(HealthTest, ListsAllAlarmsAndStaysReady) {
  become_ready();
  status_.set_alarm(cluster::NodeStatus::Alarm::data_loss, "lost");
  health_.set_secret_alarm("no secret");
  health_.set_cluster_alarms({"memory"});
  EXPECT_THAT(health_.alarms(), testing::ElementsAre("memory", "no secret", "lost"));
  EXPECT_EQ(health_.not_serving_reason(), "");
}

}  // namespace
}  // namespace warren
