#include "broker/shovel/body.h"

#include <cerrno>
#include <cstdlib>
#include <system_error>

namespace warren::shovel {

namespace {

std::string last_error() {
  return std::generic_category().message(errno);
}

}  // namespace

Outcome<std::shared_ptr<SpoolFile>> SpoolFile::create(const std::string& directory) {
  std::string path = directory + "/shovel-XXXXXX";
  const int descriptor = ::mkstemp(path.data());  // with mode 0600
  auto spool = std::make_shared<SpoolFile>();
  if (descriptor >= 0) spool->file_.reset(::fdopen(descriptor, "w+"));
  if (!spool->file_ || std::remove(path.c_str()) != 0)
    return fault("cannot create a temporary file in {}: {}", directory, last_error());
  std::setvbuf(spool->file_.get(), nullptr, _IONBF, 0);
  return spool;
}

Outcome<> SpoolFile::append(std::string_view bytes) {
  if (std::fseek(file_.get(), static_cast<long>(size_), SEEK_SET) != 0 ||
      std::fwrite(bytes.data(), 1, bytes.size(), file_.get()) != bytes.size())
    return fault("cannot write to a temporary file: {}", last_error());
  size_ += bytes.size();
  return {};
}

Outcome<Bytes> SpoolFile::read(std::uint64_t offset, std::size_t length) const {
  std::string bytes(length, '\0');
  if (std::fseek(file_.get(), static_cast<long>(offset), SEEK_SET) != 0 ||
      std::fread(bytes.data(), 1, length, file_.get()) != length)
    return fault("cannot read from a temporary file: {}", last_error());
  return Bytes(std::move(bytes));
}

Outcome<Bytes> Body::read(std::uint64_t offset, std::size_t length) const {
  if (file_) return file_->read(offset_ + offset, length);
  return length == size_ ? memory_ : Bytes::copy_of(memory_.view().substr(offset, length));
}

Outcome<> Body::spool(const std::shared_ptr<SpoolFile>& file) {
  if (memory_.empty()) return {};
  if (Outcome<> written = file->append(memory_.view()); !written) return written;
  *this = Body(file, size_);
  return {};
}

}  // namespace warren::shovel
