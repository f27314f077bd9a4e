#include "broker/config/remote_path.h"

#include <gtest/gtest.h>

namespace warren::config {
namespace {

TEST(RemotePath, AddressesOfOtherMachinesAreRefused) {
  for (const char* path :
       {"s3://bucket/x", "s3:/bucket/x", "gs://b", "file:///srv", "https://u:p@host/x",
        "/backups/s3://bucket", "host:", "host:x", "host:/srv", "me@host:/srv", "me@nas-01:10",
        "10.0.0.12:20/x", "nas01:2027", "[::1]:/srv", ":s3:bucket", "C:\\backups",
        "\\\\server\\share", "//no-such-server/share"})
    EXPECT_TRUE(remote_path_error(path)) << path;
}

TEST(RemotePath, LocalNamesMayContainColons) {
  for (const char* path :
       {"", "-", "backups", "/srv/a:b", "./host:x", "a/b:c", "me@host", "//tmp/backups", "03:00",
        "definitions-2027-01-05T03:00:00+00:00.json", "backup_23:59/x", "2027-01-05 03:00"})
    EXPECT_FALSE(remote_path_error(path)) << path;
}

}  // namespace
}  // namespace warren::config
