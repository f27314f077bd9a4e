// The fixture of the tests that look at a container's volumes.
#pragma once

#include <gtest/gtest.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <string>

namespace warren::config {

// A container's file system, with the image's anonymous volume.
class ContainerFiles : public testing::Test {
 protected:
  ContainerFiles() {
    std::string pattern = testing::TempDir() + "container.XXXXXX";
    root = ::mkdtemp(pattern.data());
    make("/proc/self");
    mount("/", "/");
    mount("/var/lib/warren", "/docker/volumes/" + std::string(64, 'a') + "/_data");
  }
  ~ContainerFiles() override { std::filesystem::remove_all(root); }

  void make(const std::string& path) const { std::filesystem::create_directories(root + path); }
  void mount(const std::string& path, const std::string& source = "/docker/volumes/mine/_data",
             const std::string& mode = "rw") const {
    make(path);
    std::ofstream(root + "/proc/self/mountinfo", std::ios::app)
        << "1 1 8:1 " << source << ' ' << path << ' ' << mode << " - ext4 /dev/sda rw\n";
  }

  std::string root;
};

}  // namespace warren::config
