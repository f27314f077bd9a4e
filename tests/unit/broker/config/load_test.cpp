#include "broker/config/load.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>

namespace warren::config {
namespace {

using testing::HasSubstr;

Sources from_file(std::string text) {
  return {.files = {{"warren.conf", std::move(text)}}};
}

TEST(Load, TakesThePartOfTheMemoryThatRabbitMqsKeyNames) {
  const auto settings = load(from_file("vm_memory_high_watermark.relative = 0.25\n"));
  ASSERT_TRUE(settings) << settings.error();
  EXPECT_EQ(settings->memory_share, 0.25);
  for (const char* bad : {"0", "1.1", "-1", "half", "0.5 GB", "nan"})
    EXPECT_FALSE(load(from_file(std::string("vm_memory_high_watermark.relative = ") + bad))) << bad;
}

TEST(Load, ASizeMeansWhatItMeansForThatKeyInRabbitMq) {
  const auto settings = load(from_file(
      "vm_memory_high_watermark.absolute = 64M\ndisk_free_limit.absolute = 2G\n"
      "total_memory_available_override_value = 4G\nframe_max = 128KB\n"
      "default_policies.operator.p.max_length_bytes = 1GB\nwarren.entry_cache_bytes = 2M\n"));
  ASSERT_TRUE(settings) << settings.error();
  EXPECT_EQ(settings->memory_limit, 64000000u);
  EXPECT_EQ(settings->disk_free_limit, 2000000000u);
  EXPECT_EQ(settings->total_memory, 4000000000u);
  EXPECT_EQ(settings->frame_max, 131072u);
  EXPECT_EQ(settings->vhost_defaults.policies.at("p").numbers.at("max_length_bytes"), 1 << 30);
  EXPECT_EQ(settings->entry_cache, 2u << 20);
}

Settings with_ipv6(std::string text) {
  Sources sources = from_file(std::move(text));
  sources.has_ipv6 = true;
  return load(sources).value();
}

TEST(Load, DefaultListenersAddOnlyTheIpv6Loopback) {
  const Settings settings = with_ipv6("");
  EXPECT_EQ(settings.amqp_listeners.at("default"), (Endpoint{"0.0.0.0", 5672, true}));
  EXPECT_EQ(settings.management, (Endpoint{"127.0.0.1", 15672, true}));
  EXPECT_EQ(settings.prometheus, (Endpoint{"127.0.0.1", 15692, true}));
  EXPECT_EQ(load({}).value().management, (Endpoint{"127.0.0.1", 15672, false}));
}

TEST(Load, AListenerOnOneAddressGetsNoOther) {
  const Settings settings = with_ipv6(
      "listeners.tcp.a = 127.0.0.1:1\nlisteners.tcp.b = 2\nlisteners.tcp.c = [::1]:2\n"
      "management.tcp.ip = 127.0.0.1\n");
  for (const auto& [name, listener] : settings.amqp_listeners)
    EXPECT_FALSE(listener.also_ipv6_loopback) << name;
  EXPECT_FALSE(settings.management.also_ipv6_loopback || settings.prometheus.also_ipv6_loopback);
}

TEST(Load, BothWildcardsOnOnePortAreOneListener) {
  EXPECT_THAT(with_ipv6("listeners.tcp.a = 0.0.0.0:1\nlisteners.tcp.b = :::1\n").amqp_listeners,
              testing::ElementsAre(testing::Pair("b", Endpoint{"::", 1})));
}

TEST(Load, AnIpv6HostMayHaveBrackets) {
  const Settings settings = with_ipv6("node.name = w@[::1]\nmanagement.tcp.ip = [::1]\n");
  EXPECT_EQ(settings.cluster_address.text(), "[::1]:25672");
  EXPECT_EQ(settings.management.host, "::1");
}

TEST(Load, LinesEndAsAnyEditorEndsThem) {
  for (const std::string end : {"\n", "\r\n", "\r"}) {
    const std::string text = "# who" + end + end + "default_user = anna" + end;
    EXPECT_EQ(load(from_file(text)).value().default_user, "anna");
    EXPECT_THAT(load(from_file(text + "wrong")).error(), HasSubstr("warren.conf:4: "));
  }
}

TEST(Load, VariablesOfAServiceNamedWarrenAreNoSettings) {
  const Reading reading =
      read_settings({.environment = {{"WARREN_PORT_5672_TCP", "tcp://10.0.0.1:5672"},
                                     {"WARREN_PORT_5672_TCP_ADDR", "10.0.0.1"},
                                     {"WARREN_NODES_SERVICE_HOST", "10.0.0.1"},
                                     {"WARREN_NODES_SERVICE_PORT_HTTP", "15672"},
                                     {"WARREN_NAME", "/app/warren"},
                                     {"WARREN_ENV_PATH", "/bin"}}});
  EXPECT_EQ(reading.problems(), "");
  EXPECT_THAT(reading.report.notices, testing::IsEmpty());
  EXPECT_EQ(read_settings({.environment = {{"WARREN_MANAGMENT_TCP_PORT", "15672"}}})
                .report.notices.size(),
            1u);
}

TEST(Load, ReadsRabbitMqsFormat) {
  const auto settings = load(from_file(
      "# a comment\n\nlisteners.tcp.default = 5673\nlisteners.tcp.1 = 10.0.0.1:5674 # other\n"
      "node.name = warren1@127.0.0.1\n"
      "cluster_formation.classic_config.nodes.1 = warren1@127.0.0.1:25672\n"
      "cluster_formation.classic_config.nodes.2 = warren2@host2\n"
      "heartbeat = 30\r\nmax_message_size = 1MiB\nloopback_users = none\n"
      "default_pass = 'a # b'\nraft.election_timeout_max_ms = 1.5\n"));
  ASSERT_FALSE(settings);
  EXPECT_THAT(settings.error(), HasSubstr("warren.conf:12: raft.election_timeout_max_ms: "));

  const auto good =
      load(from_file("listeners.tcp.default = 5673\nlisteners.tcp.1 = 10.0.0.1:5674 # other\n"
                     "node.name = warren1@127.0.0.1\n"
                     "cluster_formation.classic_config.nodes.1 = warren1@127.0.0.1:25675\n"
                     "cluster_formation.classic_config.nodes.2 = warren2@host2\n"
                     "heartbeat = 30\r\nmax_message_size = 1MiB\nloopback_users = none\n"
                     "default_pass = 'a # b'\nattach.grace_ms = 3s\n"));
  ASSERT_TRUE(good) << good.error();
  EXPECT_EQ(good->amqp_listeners.at("default"), (Endpoint{"0.0.0.0", 5673}));
  EXPECT_EQ(good->amqp_listeners.at("1"), (Endpoint{"10.0.0.1", 5674}));
  EXPECT_EQ(good->nodes.at(2), (ConfiguredNode{"warren2@host2", {"host2", 25672}}));
  EXPECT_EQ(good->cluster_address, (Endpoint{"127.0.0.1", 25675}));
  EXPECT_EQ(good->heartbeat_s, 30u);
  EXPECT_EQ(good->max_message_size, 1048576u);
  EXPECT_EQ(std::ranges::count(good->loopback_users, "guest"), 0);
  EXPECT_EQ(good->default_pass, "a # b");
  EXPECT_EQ(good->attach_grace, Milliseconds(3000));
}

TEST(Load, FillsInWhatWasNotSet) {
  const auto settings = load({});
  ASSERT_TRUE(settings) << settings.error();
  EXPECT_TRUE(settings->node_name.starts_with("warren@"));
  EXPECT_TRUE(settings->named_after_host);
  EXPECT_EQ(settings->amqp_listeners.at("default").port, 5672);
  EXPECT_EQ(settings->cluster_address.port, 25672);
  EXPECT_EQ(std::ranges::count(settings->loopback_users, "guest"), 1);
}

TEST(Load, AListOfLoopbackUsersAlwaysIncludesGuest) {
  for (const std::string list :
       {"true", "Guest", "gest", "[guest]", "guest;admin", R"("guest","admin")", "admin"}) {
    const Reading reading = read_settings(from_file("loopback_users = " + list));
    EXPECT_THAT(reading.settings.loopback_users, testing::Contains("guest")) << list;
    EXPECT_THAT(reading.report.notices, testing::Contains(HasSubstr("guest is added"))) << list;
  }
  for (const char* list : {"", "true"})
    EXPECT_THAT(load({.environment = {{"WARREN_LOOPBACK_USERS", list}}}).value().loopback_users,
                testing::Contains("guest"));
  const Reading correct = read_settings(from_file("loopback_users = admin, guest"));
  EXPECT_THAT(correct.settings.loopback_users, testing::ElementsAre("admin", "guest"));
  EXPECT_THAT(correct.report.notices, testing::IsEmpty());
}

TEST(Load, GuestCanBeOpenedAfterAListOfLoopbackUsers) {
  const auto settings = load(from_file("loopback_users = admin\nloopback_users.guest = false"));
  EXPECT_THAT(settings.value().loopback_users, testing::ElementsAre("admin"));
}

TEST(Load, NamesFileLineAndWhatIsAllowed) {
  const auto settings = load(
      from_file("no_such_key = 1\njust words\nlog.console.level = loud\nchannel_max = 70000\n"
                "node.name = nohost\nlisteners.tcp.default = 99999\ntest.placement = maybe\n"));
  ASSERT_FALSE(settings);
  EXPECT_THAT(settings.error(), HasSubstr("warren.conf:1: unknown setting 'no_such_key'"));
  EXPECT_THAT(settings.error(), HasSubstr("warren.conf:2: the line is not 'key = value'"));
  EXPECT_THAT(settings.error(),
              HasSubstr("warren.conf:3: log.console.level: 'loud' is not allowed "
                        "here: use one of debug|info|warning|error|critical|none"));
  EXPECT_THAT(settings.error(), HasSubstr("warren.conf:4: channel_max: 70000 is out of bounds"));
  EXPECT_THAT(settings.error(), HasSubstr("warren.conf:5: node.name: 'nohost' is not a node name"));
  EXPECT_THAT(settings.error(), HasSubstr("warren.conf:6: listeners.tcp.default: '99999'"));
  EXPECT_THAT(settings.error(), HasSubstr("warren.conf:7: test.placement: 'maybe'"));
}

TEST(Load, LetsEnvironmentOverrideFileAndFlagsOverrideBoth) {
  Sources sources = from_file("heartbeat = 1\nframe_max = 8192\nwarren.replicas = 1\n");
  sources.environment = {{"WARREN_HEARTBEAT", "2"},        {"WARREN_FRAME_MAX", "9000"},
                         {"WARREN_REPLICAS", "5"},         {"WARREN_LISTENERS_TCP_DEFAULT", "6000"},
                         {"WARREN_NODE", "for warrenctl"}, {"HEARTBEAT", "7"}};
  sources.flags = {{"heartbeat", "3"}};
  const auto settings = load(sources);
  ASSERT_TRUE(settings) << settings.error();
  EXPECT_EQ(settings->heartbeat_s, 3u);
  EXPECT_EQ(settings->frame_max, 9000u);
  EXPECT_EQ(settings->replicas, 5u);
  EXPECT_EQ(settings->amqp_listeners.at("default").port, 6000);
}

TEST(Load, WarnsOfAnEnvironmentVariableThatNamesNoSetting) {
  Sources sources;
  sources.environment = {{"WARREN_HEARTBEET", "2"}};
  const Reading reading = read_settings(sources);
  EXPECT_EQ(reading.problems(), "");
  EXPECT_THAT(reading.report.notices,
              testing::ElementsAre(HasSubstr("environment WARREN_HEARTBEET is ignored")));
}

TEST(Load, TakesVariablesAndFlagsWhole) {
  Sources sources;
  sources.environment = {{"WARREN_DEFAULT_PASS", "a #b"}, {"WARREN_HEARTBEAT", "7\n"}};
  sources.flags = {{"cluster_name", "one # two"}, {"default_user", "' it's '"}};
  const auto settings = load(sources);
  ASSERT_TRUE(settings) << settings.error();
  EXPECT_EQ(settings->default_pass, "a #b");
  EXPECT_EQ(settings->heartbeat_s, 7u);
  EXPECT_EQ(settings->cluster_name, "one # two");
  EXPECT_EQ(settings->default_user, " it's ");
}

TEST(Load, RefusesTextThatOtherNodesCannotRead) {
  const auto bad = load(from_file("heartbeat = 5\ncluster_name = M\xfcnchen # gro\xdf\n"));
  ASSERT_FALSE(bad);
  EXPECT_EQ(
      bad.error(),
      "warren.conf:2: cluster_name: 'M\xef\xbf\xbdnchen' is not UTF-8: write it in that encoding");
  EXPECT_FALSE(load(from_file("node.name = a@M\xfcnchen\n")));
  EXPECT_FALSE(load(from_file("cluster.address = M\xfcnchen:1\n")));
  const auto good =
      load(from_file("\xef\xbb\xbf"
                     "cluster_name = M\xc3\xbcnchen\ndefault_pass = \xfc\n"));
  ASSERT_TRUE(good) << good.error();
  EXPECT_EQ(good->cluster_name, "M\xc3\xbcnchen");
  EXPECT_EQ(good->default_pass, "\xfc") << "clients send any octets";
}

TEST(Load, RefusesAPortThatNobodyCanFind) {
  for (const char* bad : {"cluster.listener = 127.0.0.1:0", "cluster.address = a:0"}) {
    const auto settings = load(from_file(bad));
    ASSERT_FALSE(settings) << bad;
    EXPECT_THAT(settings.error(), HasSubstr("need a port"));
  }
}

TEST(Load, ChecksSettingsAgainstEachOther) {
  const auto lease = load(from_file("routing.lease_ms = 1000\n"));
  ASSERT_FALSE(lease);
  EXPECT_THAT(lease.error(), HasSubstr("routing.lease_ms must be at least"));
  const auto absent =
      load(from_file("node.name = a@b\ncluster_formation.classic_config.nodes.1 = c@d\n"));
  EXPECT_TRUE(absent) << "it is no founder, and joins them";
  const auto twice =
      load(from_file("node.name = c@d\ncluster_formation.classic_config.nodes.1 = c@d\n"
                     "cluster_formation.classic_config.nodes.2 = c@d\n"));
  ASSERT_FALSE(twice);
  EXPECT_THAT(twice.error(), HasSubstr("are both c@d"));
}

TEST(CommandLine, TakesEverySettingAsAFlag) {
  const std::string path = testing::TempDir() + "warren_flags.conf";
  std::ofstream(path) << "heartbeat = 9\nchannel_max = 5\n";
  const std::string config = "--config=" + path;
  const char* arguments[] = {"warren-server", config.c_str(), "--data-dir",     "/d",
                             "--set",         "heartbeat=8",  "--cluster_name", "c"};
  const auto line = parse_command_line(arguments, nullptr);
  ASSERT_TRUE(line) << line.error();
  EXPECT_EQ(line->settings.data_dir, "/d");
  EXPECT_EQ(line->settings.heartbeat_s, 8u);
  EXPECT_EQ(line->settings.channel_max, 5u);
  EXPECT_EQ(line->settings.cluster_name, "c");
}

TEST(CommandLine, ReadsConfDBesideTheFileByNameAndTheLaterWins) {
  const std::filesystem::path folder = testing::TempDir() + "warren_conf_d";
  std::filesystem::remove_all(folder);
  std::filesystem::create_directories(folder / "conf.d" / "30-a-folder");
  const std::string path = folder / "warren.conf";
  std::ofstream(path) << "heartbeat = 1\nchannel_max = 5\nframe_max = 9000\n";
  std::ofstream(folder / "conf.d" / "20-late.conf") << "heartbeat = 3\n";
  std::ofstream(folder / "conf.d" / "10-early.conf") << "heartbeat = 2\nchannel_max = 6\n";
  std::ofstream(folder / "conf.d" / "40-aside.conf.dpkg-old") << "heartbeat = 4\n";
  std::filesystem::create_symlink("nowhere", folder / "conf.d" / ".#20-late.conf");
  const char* arguments[] = {"warren-server", "--config", path.c_str()};
  const auto line = parse_command_line(arguments, nullptr);
  ASSERT_TRUE(line) << line.error();
  EXPECT_EQ(line->settings.heartbeat_s, 3u);
  EXPECT_EQ(line->settings.channel_max, 6u);
  EXPECT_EQ(line->settings.frame_max, 9000u);

  std::ofstream(folder / "conf.d" / "50-bad.conf") << "\nnonsense = 1\n";
  const auto bad = parse_command_line(arguments, nullptr);
  ASSERT_FALSE(bad);
  EXPECT_THAT(bad.error(), HasSubstr("conf.d/50-bad.conf:2: unknown setting 'nonsense'"));
  std::filesystem::remove_all(folder);
}

TEST(CommandLine, RefusesWhatItDoesNotKnow) {
  const auto parse = [](std::vector<const char*> arguments) {
    arguments.insert(arguments.begin(), "warren-server");
    const auto line = parse_command_line(arguments, nullptr);
    return line ? std::string() : line.error();
  };
  EXPECT_THAT(parse({"start"}), HasSubstr("unexpected argument 'start'"));
  EXPECT_THAT(parse({"--heartbeat"}), HasSubstr("--heartbeat needs a value"));
  EXPECT_THAT(parse({"--until", "2027-01-05T09:30:00Z"}), HasSubstr("needs --restore-archive"));
  EXPECT_THAT(parse({"--restore-archive="}), HasSubstr("--restore-archive needs a value"));
  EXPECT_THAT(parse({"--restore-archive=file:/a", "--until="}), HasSubstr("--until needs a value"));
  EXPECT_THAT(parse({"--set", "x"}), HasSubstr("needs key=value"));
  EXPECT_THAT(parse({"--nonsense", "1"}), HasSubstr("unknown setting 'nonsense'"));
  EXPECT_THAT(parse({"--config", "/no/such/file"}), HasSubstr("cannot be read"));
}

TEST(CommandLine, TheOptionsOfARestoreOverrideItsVariables) {
  const char* arguments[] = {"warren-server", "--data-dir=/d", "--until", "later"};
  const char* environment[] = {"WARREN_RESTORE_ARCHIVE=file:/a", "WARREN_RESTORE_UNTIL=earlier",
                               nullptr};
  const auto line = parse_command_line(arguments, environment);
  ASSERT_TRUE(line) << line.error();
  EXPECT_EQ(line->restore_archive, "file:/a");
  EXPECT_EQ(line->restore_until, "later");
  EXPECT_THAT(line->report.notices, testing::IsEmpty());
  EXPECT_EQ(parse_command_line(std::span(arguments, 2), environment)->restore_until, "earlier");
}

TEST(CommandLine, HelpNeedsNoValidSettings) {
  const char* arguments[] = {"warren-server", "--help-config"};
  const char* environment[] = {"WARREN_NONSENSE=1", nullptr};
  const auto line = parse_command_line(arguments, environment);
  ASSERT_TRUE(line);
  EXPECT_TRUE(line->help_config);
  EXPECT_THAT(usage(), HasSubstr("--help-config"));
}

}  // namespace
}  // namespace warren::config
