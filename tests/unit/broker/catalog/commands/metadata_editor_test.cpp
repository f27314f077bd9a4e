#include "broker/catalog/shovel_records.h"
#include "tests/unit/broker/catalog/fixture.h"

namespace warren::catalog {
namespace {

using Tags = std::vector<std::string>;

class Metadata : public CatalogTest {
 protected:
  Metadata() { ok(RaiseLevel{metadata_level}); }
  VhostInfo vhost(const char* name) const { return *catalog_.snapshot()->vhost(name); }
  std::size_t parameters() const { return catalog_.snapshot()->parameters().all().size(); }
};

using MetadataBelowItsLevel = CatalogTest;

TEST_F(MetadataBelowItsLevel, IsRefused) {
  for (const Command& command : std::vector<Command>{
           DescribeVhost{"v"}, PutParameter{"", "", "g", "1"}, DeleteParameter{}, NameCluster{"n"}})
    refused(command, ReplyCode::internal_error,
            "the cluster's feature level is too low for this command: run 'warrenctl "
            "enable_feature_flag all' first");
}

TEST_F(Metadata, DescribingMakesTheVhostAndLeavesWhatIsNotGiven) {
  EXPECT_TRUE(ok(DescribeVhost{"v", "shop", Tags{"eu"}, "quorum"}).created);
  EXPECT_NE(catalog_.snapshot()->exchange("v", "amq.topic"), nullptr);
  EXPECT_FALSE(ok(DescribeVhost{"v", {}, Tags{"us"}}).created);
  EXPECT_EQ(vhost("v").description, "shop");
  ok(PutVhost{"v", "traced", true});
  EXPECT_EQ(vhost("v").metadata, (VhostMetadata{{"us"}, "quorum"}));
  refused(DescribeVhost{"w", {}, {}, "lazy"}, ReplyCode::precondition_failed,
          "default_queue_type must be classic, quorum or stream, not 'lazy'");
}

TEST_F(Metadata, AProtectedVhostStaysAndAnotherTakesItsParametersAlong) {
  ok(DescribeVhost{"v", {}, {}, {}, true});
  ok(PutParameter{"v", "shovel", "s", "{}"});
  ok(PutParameter{"/", "shovel", "s", "{}"});
  refused(DeleteVhost{"v"}, ReplyCode::precondition_failed,
          "Refusing to delete virtual host 'v' because it is protected from deletion");
  ok(DescribeVhost{"v", {}, {}, {}, false});
  ok(DeleteVhost{"v"});
  EXPECT_EQ(parameters(), 1u);
}

TEST_F(Metadata, OfTwoClaimsTheFirstWins) {
  const auto claim = [](const char* value, const char* seen) {
    return PutParameter{"", internal_component, "lock", value, seen};
  };
  ok(claim("1", ""));
  refused(claim("2", ""), ReplyCode::resource_locked,
          "parameter 'lock' was changed by another request: try again");
  ok(claim("2", "1"));
  ok(DeleteParameter{"", internal_component, "lock"});
  refused(claim("3", "2"), ReplyCode::resource_locked,
          "parameter 'lock' was changed by another request: try again");
}

TEST_F(Metadata, ALateCleanupKeepsTheRecordsOfARecreatedShovel) {
  const Tags records{"shovel/%2F/a/b", "stream-position/shovel/%2F/a/b"};
  ok(PutParameter{"/", "shovel", "a/b", "{}"});
  ok(PutParameter{"", internal_component, records[0], "1"});
  ok(DeleteParameter{"", internal_component, records[0]});  // as released versions apply it
  ok(RaiseLevel{guarded_shovel_records_level});
  for (const std::string& name : records) {
    ok(PutParameter{"", internal_component, name, "1"});
    refused(DeleteParameter{"", internal_component, name}, ReplyCode::resource_locked,
            "parameter '" + name + "' belongs to a shovel that exists");
  }
  ok(DeleteParameter{"/", "shovel", "a/b"});
  for (const std::string& name : records)
    ok(DeleteParameter{"", internal_component, name});
}

TEST_F(Metadata, ParametersNeedTheirPlace) {
  EXPECT_EQ(give(PutParameter{"none", "shovel", "s", "1"}).outcome.error->code,
            ReplyCode::not_found);
  refused(PutParameter{"/", "", "g", "1"}, ReplyCode::precondition_failed,
          "a parameter of a vhost needs a component");
  refused(PutParameter{"", "", "g", ""}, ReplyCode::precondition_failed,
          "a parameter needs a name and a value");
  refused(DeleteParameter{"", "", "g"}, ReplyCode::not_found, "no parameter 'g'");
  refused(NameCluster{""}, ReplyCode::precondition_failed, "the cluster name must not be empty");
}

TEST_F(Metadata, IsRestoredFromASnapshotButNotFromATruncatedOne) {
  EXPECT_EQ(catalog_.snapshot_octets()[0], 6);
  ok(DescribeVhost{"v", "shop", Tags{"eu"}, "stream", true});
  ok(PutVhost{"v", "shop", true});
  ok(PutParameter{"v", "shovel", "s", "{}"});
  ok(PutParameter{"", "", "g", "[1]"});
  ok(NameCluster{"renamed"});
  const std::string bytes = catalog_.snapshot_octets();
  EXPECT_EQ(bytes[0], 7);
  const auto back = Catalog::restore(bytes)->snapshot();
  EXPECT_EQ(back->vhost("v")->metadata, vhost("v").metadata);
  EXPECT_TRUE(back->traces("v"));
  EXPECT_EQ(back->parameters().find({"", "", "g"})->value, "[1]");
  EXPECT_EQ(back->cluster_name(), "renamed");
  EXPECT_EQ(Catalog::restore(bytes)->snapshot_octets(), bytes);
  for (std::size_t size = 0; size < bytes.size(); ++size)
    EXPECT_FALSE(Catalog::restore(bytes.substr(0, size))) << size;
}

}  // namespace
}  // namespace warren::catalog
