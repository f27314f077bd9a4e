#include "broker/node/store_options.h"

#include <rocksdb/env.h>
#include <rocksdb/file_system.h>

#include <memory>

#include "storage/disk/disk_room.h"
#include "storage/disk/power_cut_file_system.h"
#include "tests/cluster/power_cut/still_disk.h"

namespace warren {

storage::DatabaseOptions store_options() {
  // Both live as long as the process: files may be closed while it ends. What is synced passes
  // through the server's own file system, so that the logs are written as in production.
  static const auto* const room = new storage::DiskRoom(storage::DiskRoomOptions());
  static rocksdb::Env* const forgetful =
      rocksdb::NewCompositeEnv(
          std::make_shared<StillDisk>(
              std::make_shared<storage::PowerCutFileSystem>(room->env().GetFileSystem())))
          .release();
  storage::DatabaseOptions options;
  options.env = forgetful;
  return options;
}

}  // namespace warren
