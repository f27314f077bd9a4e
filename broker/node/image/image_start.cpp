#include "broker/node/image/image_start.h"

#include <fmt/format.h>
#include <spawn.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <filesystem>
#include <string>
#include <system_error>

#include "broker/config/image/data_place.h"
#include "broker/runtime/log.h"

namespace warren {

namespace {

constexpr char erlang_cookie_file[] = "/var/lib/rabbitmq/.erlang.cookie";

bool is_usable_data_dir(const std::filesystem::path& directory) {
  return config::can_write_or_create(directory) && config::can_write_or_create(directory / "store");
}

// Its result is not needed, because the caller checks the directory again.
void run_own_folder() {
  char program[] = "/usr/local/bin/warren-own-folder";
  char* const arguments[] = {program, nullptr};
  char* const no_variables[] = {nullptr};
  if (pid_t child = 0;
      ::posix_spawn(&child, program, nullptr, nullptr, arguments, no_variables) == 0)
    ::waitpid(child, nullptr, 0);
}

Result<void> make_data_dir_usable(const std::filesystem::path& directory) {
  const bool may_be_given =
      directory.filename() == config::image_subfolder ||
      config::is_within(directory.lexically_normal().string(), config::image_data_dir);
  if (!is_usable_data_dir(directory) && may_be_given) run_own_folder();
  if (!is_usable_data_dir(directory))
    return fail(
        ReplyCode::internal_error,
        fmt::format("user {0} cannot write to {2}. Create that directory in the volume and "
                    "run chown -R {0}:{1} on it, or run the container as the volume's owner",
                    ::getuid(), ::getgid(), directory.string()));
  // The image's directory is open to all, so that any user can be the first.
  struct stat found{};
  if (::stat(directory.c_str(), &found) != 0)
    ::mkdir(directory.c_str(), 0750);
  else if (found.st_uid == ::getuid() && (found.st_mode & 07777) == 01777)
    ::chmod(directory.c_str(), 0750);
  return {};
}

// A single node keeps its cluster port on loopback, so it needs no secret.
bool lacks_mounted_cookie(const config::Settings& settings) {
  const bool has_peers = settings.nodes.size() > 1 || !settings.seeds.empty();
  const bool has_secret = !settings.cluster_secret.empty() || !settings.cluster_secret_file.empty();
  return has_peers && !has_secret && ::access(erlang_cookie_file, F_OK) == 0 &&
         ::access(erlang_cookie_file, R_OK) != 0;
}

}  // namespace

Result<void> prepare_image_start(const config::Settings& settings) {
  const config::ImageFacts& image = settings.image;
  if (!image.in_image) return {};
  if (!image.rabbitmq_data.empty() && !settings.ignore_rabbitmq_data)
    return fail(
        ReplyCode::internal_error,
        fmt::format(
            "{} contains RabbitMQ's data, which Warren cannot read. This node would start without "
            "its messages, queues and users.\n"
            "To take them over, run RabbitMQ on this volume and Warren on a new one, and run "
            "'warrenctl move_from' (see docs/migrate/overview.md).\n"
            "To start empty in {}, set WARREN_IGNORE_RABBITMQ_DATA=true. RabbitMQ's files are not "
            "changed.",
            image.rabbitmq_data, settings.data_dir));
  if (image.is_first_start && lacks_mounted_cookie(settings))
    return fail(
        ReplyCode::internal_error,
        fmt::format("user {} cannot read {}, and this cluster has no other secret. Make the "
                    "file readable, or set RABBITMQ_ERLANG_COOKIE on all nodes",
                    ::getuid(), erlang_cookie_file));
  return make_data_dir_usable(settings.data_dir);
}

void announce_image_start(const config::Settings& settings) {
  if (!settings.image.in_image) return;
  const auto announce = [&](const std::string& line) {
    if (settings.log.console.json) return runtime::log_info("{}", line);
    std::puts(line.c_str());
    std::fflush(stdout);
  };
  for (const auto& [name, listener] : settings.amqp_listeners)
    announce("started TCP listener on " + listener.text());
  for (const auto& [name, listener] : settings.tls.amqp_listeners)
    announce("started TLS (SSL) listener on " + listener.text());
  announce(fmt::format(
      "Starting broker... completed with {} plugins.",
      std::ranges::count(settings.plugins.values, true, &config::PluginListeners::enabled)));
  announce("Server startup complete");
}

}  // namespace warren
