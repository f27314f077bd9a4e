// Body: a message body, held in memory or in a SpoolFile. Copies share the bytes. File access
// blocks. One thread.
#pragma once

#include <cstdint>
#include <cstdio>
#include <memory>
#include <string>
#include <string_view>

#include "broker/base/bytes.h"
#include "broker/shovel/outcome.h"

namespace warren::shovel {

// An unlinked temporary file, freed with its last owner. It is never synced, because the source
// keeps every message until the destination has confirmed it.
class SpoolFile {
 public:
  static Outcome<std::shared_ptr<SpoolFile>> create(const std::string& directory);

  // After an error the size is unchanged, and the call may be repeated.
  Outcome<> append(std::string_view bytes);
  Outcome<Bytes> read(std::uint64_t offset, std::size_t length) const;
  std::uint64_t size() const { return size_; }

 private:
  std::unique_ptr<std::FILE, int (*)(std::FILE*)> file_{nullptr, std::fclose};
  std::uint64_t size_ = 0;
};

class Body {
 public:
  Body() = default;
  Body(Bytes bytes) : memory_(std::move(bytes)), size_(memory_.size()) {}
  // The last `size` bytes of the file.
  Body(std::shared_ptr<SpoolFile> file, std::uint64_t size)
      : file_(std::move(file)), offset_(file_->size() - size), size_(size) {}

  std::uint64_t size() const { return size_; }
  std::size_t bytes_in_memory() const { return memory_.size(); }
  // Empty if the body is in a file.
  std::string_view memory() const { return memory_.view(); }
  const Bytes& bytes() const { return memory_; }
  // A partial read returns a copy, so that it does not keep the whole body in memory.
  Outcome<Bytes> read(std::uint64_t offset, std::size_t length) const;
  // Moves the body from memory to the end of `file`. After an error it is still in memory.
  Outcome<> spool(const std::shared_ptr<SpoolFile>& file);

 private:
  Bytes memory_;
  std::shared_ptr<SpoolFile> file_;
  std::uint64_t offset_ = 0, size_ = 0;
};

}  // namespace warren::shovel
