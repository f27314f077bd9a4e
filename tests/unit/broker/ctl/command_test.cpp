// The commands against a real HTTP server over tables in memory.
#include "broker/ctl/command.h"

#include <gtest/gtest.h>
#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <set>
#include <string>

#include "broker/amqp_codec/properties.h"
#include "broker/auth/http_basic.h"
#include "broker/ctl/command_line.h"
#include "broker/ctl/commands/listings.h"
#include "broker/ctl/option_help.h"
#include "broker/protocols/http/server/server.h"
#include "tests/unit/broker/protocols/http/fake_context.h"
#include "tests/unit/broker/protocols/http/fake_inspector.h"

namespace warren::ctl {
namespace {

class Commands : public testing::Test {
 protected:
  Commands() { server_ = *http::Server::listen(reactor_, inspector, context, {.port = 0}); }

  Options options(std::string command, std::vector<std::string> arguments = {}) {
    Options out;
    out.command = std::move(command);
    out.arguments = std::move(arguments);
    out.target.port = server_->port();
    return out;
  }
  std::string run(const Options& options, int code = exit_ok) {
    testing::internal::CaptureStdout();
    testing::internal::CaptureStderr();
    EXPECT_EQ(run_command(options), code);
    std::fflush(stdout);
    error = testing::internal::GetCapturedStderr();
    return testing::internal::GetCapturedStdout();
  }

  http::FakeInspector inspector;
  http::FakeContext context{inspector};
  std::string error;
  http::Server& server() { return *server_; }

 private:
  runtime::Reactor reactor_{"http"};
  std::unique_ptr<http::Server> server_;
};

TEST_F(Commands, ListExchangesLooksAsRabbitmqctls) {
  inspector.exchange_rows = {{.vhost = "/", .name = "", .type = "direct"},
                             {.vhost = "/", .name = "logs", .type = "fanout"}};
  EXPECT_EQ(run(options("list_exchanges")),
            "Listing exchanges for vhost / ...\nname\ttype\n\tdirect\nlogs\tfanout\n");
}

TEST_F(Commands, ListQueuesTakesColumns) {
  inspect::Queue queue{.vhost = "/", .name = "hello"};
  queue.counted = true;
  queue.messages_ready = 3;
  queue.messages_unacknowledged = 2;
  inspector.queue_rows = {queue};
  EXPECT_EQ(run(options("list_queues")),
            "Timeout: 60.0 seconds ...\nListing queues for vhost / ...\n"
            "name\tmessages\nhello\t5\n");
  Options quiet =
      options("list_queues", {"name", "messages_ready,messages_unacknowledged", "exclusive"});
  quiet.quiet = true;
  EXPECT_EQ(run(quiet),
            "name\tmessages_ready\tmessages_unacknowledged\texclusive\nhello\t3\t2\tfalse\n");
}

TEST_F(Commands, ListGroupsTellsTheTerm) {
  inspector.group_rows = {{.id = GroupId(1), .leader = "a@h", .term = 7}};
  Options plain = options("list_groups");
  plain.quiet = true;
  EXPECT_TRUE(
      run(plain).starts_with("group\tkind\tleader\tmembers\tterm\tfirst_entry\tlast_entry\tlag\n"));
  Options term = options("list_groups", {"group", "term"});
  term.quiet = true;
  EXPECT_EQ(run(term), "group\tterm\n1\t7\n");
}

TEST_F(Commands, HelpExplainsTheCommandsOwnOptionsAndGivesAnExample) {
  const std::string text = run(options("help", {"delete_queue"}));
  EXPECT_TRUE(text.contains("-e, --if-empty                Delete the queue only if")) << text;
  EXPECT_TRUE(text.contains("Example:\n  warrenctl delete_queue -p shop --if-empty orders\n"));
  EXPECT_FALSE(text.contains("--formatter")) << text;
}

TEST_F(Commands, HelpShowsTheEverydayCommandsAndKeepsTheRestBehindAll) {
  Options help = options("help");
  const std::string everyday = run(help);
  EXPECT_LT(std::ranges::count(everyday, '\n'), 80);
  EXPECT_TRUE(everyday.contains("\n  create_kafka_topic ")) << everyday;
  EXPECT_FALSE(everyday.contains("force_recovery"));
  help.given = {{"--all", "true"}};
  const std::string all = run(help);
  EXPECT_TRUE(all.contains("--cacertfile"));
  for (const Subject& subject : subjects())
    for (const Command& command : subject.commands)
      EXPECT_TRUE(all.contains("\n  " + std::string(command.name))) << command.name;
}

TEST_F(Commands, HelpOfARabbitmqToolListsAllOfItsCommands) {
  Options help = options("help");
  help.tool = Tool::queues;
  const std::string text = run(help);
  EXPECT_TRUE(text.contains("\n  quorum_status ")) << text;
  EXPECT_FALSE(text.contains("add_user"));
}

TEST_F(Commands, HelpSearchesForAllOfItsWords) {
  const std::string found = run(options("help", {"Topics", "delete"}));
  EXPECT_TRUE(found.contains("\n  trim_kafka_topic ")) << found;
  EXPECT_FALSE(found.contains("delete_queue"));
  EXPECT_FALSE(found.contains("list_kafka_topics"));
  EXPECT_FALSE(run(options("help", {"rate"})).contains("move_from"));
  run(options("help", {"list_qeues"}), exit_usage);
  EXPECT_TRUE(error.contains("Did you mean 'list_queues'?")) << error;
}

TEST_F(Commands, StartArchiveTakesDurations) {
  Options start = options("start_archive", {"file:/a"});
  start.given = {{"--keep", "7d"}, {"--interval", "500ms"}};
  run(start);
  start.given = {{"--keep", "a week"}};
  run(start, exit_usage);
  ASSERT_EQ(context.fake_archive.orders.size(), 1u);
  EXPECT_EQ(context.fake_archive.orders[0].keep, std::chrono::days(7));
  EXPECT_EQ(context.fake_archive.orders[0].interval, Milliseconds(500));
}

TEST_F(Commands, StartArchiveRefusesADurationWithoutAUnit) {
  Options start = options("start_archive", {"file:/a"});
  for (const char* option : {"--keep", "--interval"})
    for (const char* value : {"604800", "1h30", ""}) {
      start.given = {{option, value}};
      run(start, exit_usage);
      EXPECT_TRUE(error.contains("needs a unit")) << error;
    }
  EXPECT_TRUE(context.fake_archive.orders.empty());
}

TEST_F(Commands, StartArchiveLeavesAnExcessiveDurationToTheArchiver) {
  context.fake_archive.outcome = fail(ReplyCode::precondition_failed, "at most 100 years");
  Options start = options("start_archive", {"file:/a"});
  start.given = {{"--keep", "99999999999d"}};
  run(start, exit_data);
  EXPECT_TRUE(error.contains("at most 100 years")) << error;
  EXPECT_GT(context.fake_archive.orders.at(0).keep, std::chrono::years(101));
}

TEST_F(Commands, StopArchivePrintsWhatANewStartMustRepeat) {
  context.fake_archive.present = archive::Status{.state = archive::Status::State::current,
                                                 .url = "file:/a",
                                                 .keep_ms = 2'592'000'000,
                                                 .interval_ms = 500};
  const std::string text = run(options("stop_archive"));
  EXPECT_TRUE(text.contains("\nURL: file:/a\nKeep: 30d\nInterval: 500ms\n")) << text;
  EXPECT_FALSE(text.contains("bucket")) << text;
}

TEST_F(Commands, ArchiveStatusPrintsTimesThatUntilAccepts) {
  EXPECT_EQ(run(options("archive_status")), "State: off\n");
  context.fake_archive.present = archive::Status{.state = archive::Status::State::behind,
                                                 .url = "file:/a",
                                                 .keep_ms = 604'800'000,
                                                 .interval_ms = 1000,
                                                 .oldest_ms = 1000,
                                                 .newest_ms = 60'007,
                                                 .lag_ms = 6500,
                                                 .problem = "it is full",
                                                 .gaps = {{2000, 9000}}};
  const std::string text = run(options("archive_status"));
  for (const std::string line :
       {"Problem: it is full", "Keep: 7d", "Newest moment: 1970-01-01T00:01:00.007Z", "Lag: 6.5 s",
        "Gap: no time between 1970-01-01T00:00:02.000Z and 1970-01-01T00:00:09.000Z can be "
        "restored"})
    EXPECT_TRUE(text.contains("\n" + line + "\n")) << text;
  Options as_json = options("archive_status");
  as_json.formatter = Formatter::json;
  EXPECT_TRUE(run(as_json).contains(R"("newest":"1970-01-01T00:01:00.007Z")"));
}

TEST_F(Commands, StatusShowsTheArchiveOnlyIfThereIsOne) {
  EXPECT_FALSE(run(options("status")).contains("\nArchive\n"));
  context.fake_archive.present =
      archive::Status{.state = archive::Status::State::halted, .url = "file:/a"};
  EXPECT_TRUE(run(options("status")).contains("\nArchive\n\nState: halted\n"));
}

TEST_F(Commands, VerifyArchiveShowsProgressAndGaps) {
  context.fake_archive.polls = {{.id = 7, .bytes = 52, .total_bytes = 100},
                                {.id = 7,
                                 .state = http::Verification::State::passed,
                                 .moment_ms = 60'000,
                                 .cluster_name = "shop",
                                 .gaps = {{2000, 9000}}}};
  Options verify = options("verify_archive", {"file:/a"});
  verify.given = {{"--until", "1970-01-01T00:01:00.007Z"}};
  const std::string text = run(verify);
  EXPECT_EQ(context.fake_archive.verified.at(0).second, 60'007u);
  EXPECT_TRUE(text.contains(" 50 % of ")) << text;
  EXPECT_TRUE(text.contains("\nGap: ")) << text;
  EXPECT_TRUE(text.contains("Cluster shop can be restored to 1970-01-01T00:01:00.000Z")) << text;
}

TEST_F(Commands, VerifyArchiveFailsUnlessItsOwnVerificationPasses) {
  using enum http::Verification::State;
  Options verify = options("verify_archive", {"file:/a"});
  context.fake_archive.polls = {{.id = 7, .state = failed, .error = "log/1 is damaged"}};
  run(verify, exit_data);
  EXPECT_TRUE(error.contains("log/1 is damaged")) << error;
  context.fake_archive.polls = {{.id = 8, .state = passed}};
  run(verify, exit_unavailable);
  run(verify, exit_unavailable);  // the node has restarted, and knows no verification
  context.fake_archive.outcome = fail(ReplyCode::resource_locked, "busy");
  run(verify, exit_unavailable);
  verify.given = {{"--until", "yesterday"}};
  run(verify, exit_usage);
  verify.given = {{"--cancel", "true"}};
  run(verify, exit_usage);
}

TEST_F(Commands, StoppingNoArchiveAndResumingNoLinksAreErrors) {
  run(options("stop_archive"));
  context.fake_archive.outcome = fail(ReplyCode::not_found, "no archive");
  run(options("stop_archive"), exit_data);
  run(options("resume_links"), exit_data);
}

TEST(CommandLine, DoesNotSearchForAnUnknownCommand) {
  EXPECT_EQ(run_command_line(std::vector<std::string>{"warrenctl", "topic"}), exit_usage);
}

TEST_F(Commands, AnUnknownColumnIsAUsageError) {
  run(options("list_queues", {"name", "foo", "bar"}), exit_usage);
  EXPECT_TRUE(error.contains("Error (argument validation): Info key(s) foo,bar are not supported"))
      << error;
}

TEST_F(Commands, EveryListingWorksWithAllItsColumns) {
  inspector.binding_rows = {{.vhost = "/", .source = "x", .destination = "q"}};
  inspector.group_rows = {
      {.id = GroupId(1),
       .leader = "a@h",
       .members = {{.name = "a@h", .online = true}, {.name = "b@h", .voter = false}}}};
  inspector.permission_rows = {{"guest", "/", ".*", ".*", ".*"}};
  inspector.user_rows = {{.name = "guest"}};
  for (const Listing& command : listings()) {
    if (command.heading.contains("{node}")) continue;             // only a real node tells its name
    if (command.name == "list_storage_limits") continue;          // and measures its vhosts
    if (command.name == "list_stream_group_consumers") continue;  // and has consumer groups
    std::vector<std::string> all(command.usage.starts_with("USER"), "guest");
    for (const Column& column : command.columns)
      all.emplace_back(column.name);
    run(options(std::string(command.name), all));
    EXPECT_EQ(error, "") << command.name;
    for (const auto name : command.defaults) {
      EXPECT_NE(std::ranges::find(command.columns, name, &Column::name), command.columns.end())
          << name;
    }
  }
  EXPECT_TRUE(run(options("list_groups")).contains("\t[a@h, -b@h?]\t"));
  EXPECT_TRUE(run(options("list_bindings")).contains("x\texchange\tq\tqueue\t\t[]"));
  EXPECT_TRUE(
      run(options("list_permissions")).starts_with("Listing permissions for vhost \"/\" ...\n"));
}

TEST_F(Commands, FailuresHaveTheirExitCodes) {
  Options nowhere = options("list_queues");
  nowhere.vhost = "nowhere";
  run(nowhere, exit_data);
  EXPECT_TRUE(error.contains("Virtual host 'nowhere' does not exist")) << error;
  Options refused = options("list_queues");
  refused.target.user = "eve";
  run(refused, exit_usage);
  Options silent = options("list_queues");
  silent.target.port = 1;
  run(silent, exit_unavailable);
  EXPECT_TRUE(error.contains("127.0.0.1:1: Connection refused")) << error;
}

TEST_F(Commands, MessagesEscapeTheNamesInThem) {
  Options listing = options("list_queues");
  listing.vhost = "a\n\x1b";
  EXPECT_TRUE(run(listing, exit_data).contains(R"(vhost a\012\033 ...)"));
  EXPECT_TRUE(error.contains(R"('a\012\033' does not exist)")) << error;
}

TEST_F(Commands, StatusNamesWhatAnOperatorAsksFor) {
  inspector.state.node = "warren1@h";
  inspector.state.listeners = {{"warren1@h", "amqp", "0.0.0.0", 5672}};
  inspector.state.not_serving_reason = "no quorum";
  inspector.state.self.running = true;
  inspector.state.self.memory_used = 3 << 20;
  const std::string text = run(options("status"));
  EXPECT_TRUE(text.contains("Total memory used: 3.0 MiB\n")) << text;
  EXPECT_TRUE(text.contains("Node name: warren1@h\n")) << text;
  EXPECT_TRUE(text.contains("Serving clients: no: no quorum\n")) << text;
  EXPECT_TRUE(text.contains("Interface: 0.0.0.0, port: 5672, protocol: amqp\n")) << text;
}

TEST_F(Commands, ClusterStatusTellsRunningNodes) {
  inspector.node_rows = {{.name = "a@h", .running = true, .version = "1"}, {.name = "b@h"}};
  const std::string text = run(options("cluster_status"));
  EXPECT_TRUE(text.contains("Disk Nodes\n\na@h\nb@h\n\nRunning Nodes\n\na@h\n\n")) << text;
  Options json = options("cluster_status");
  json.formatter = Formatter::json;
  EXPECT_TRUE(run(json).starts_with("{\"cluster_name\":"));
}

TEST_F(Commands, AwaitStartupWaitsForServing) {
  inspector.state.not_serving_reason = "no leader";
  Options awaiting = options("await_startup");
  awaiting.timeout = std::chrono::milliseconds(1);
  awaiting.timeout_given = true;
  run(awaiting, exit_unavailable);
  EXPECT_TRUE(error.contains("does not serve clients: no leader")) << error;
  inspector.state.serving = true;
  run(awaiting);
  EXPECT_TRUE(run(options("ping")).ends_with("Ping succeeded\n"));
}

TEST_F(Commands, UsersAreMadeChangedAndDeleted) {
  const auto user = [&] { return context.catalog()->user("app"); };
  EXPECT_TRUE(
      run(options("add_user", {"app", "secret"})).starts_with("Adding user \"app\" ...\nDone."));
  ASSERT_NE(user(), nullptr);
  const std::string hash = user()->password_hash;
  inspector.user_rows = {{"app", hash, user()->hashing_algorithm, {}}};
  run(options("add_user", {"app", "other"}), exit_software);
  EXPECT_TRUE(error.contains("User \"app\" already exists")) << error;
  run(options("set_user_tags", {"app", "monitoring", "policymaker"}));
  EXPECT_EQ(user()->tags, (std::vector<std::string>{"monitoring", "policymaker"}));
  EXPECT_EQ(user()->password_hash, hash);
  inspector.user_rows[0].tags = user()->tags;
  run(options("change_password", {"app", "new"}));
  EXPECT_EQ(user()->tags.size(), 2u);
  EXPECT_NE(user()->password_hash, hash);
  run(options("delete_user", {"app"}));
  EXPECT_EQ(user(), nullptr);
  run(options("delete_user", {"app"}), exit_data);
  EXPECT_TRUE(error.contains("there is no such user: app")) << error;
  run(options("add_user"), exit_usage);
  EXPECT_TRUE(error.contains("add_user takes [--pre-hashed-password] NAME")) << error;
}

TEST_F(Commands, FindMessagesGoesOnToTheEndOfTheQueue) {
  catalog::DeclareQueue queue;
  queue.vhost = "/";
  queue.name = "q";
  queue.durable = true;
  queue.node = NodeId(1);
  context.apply(queue);
  amqp::BasicProperties keyed;
  keyed.message_id = "7";
  const std::string properties = amqp::encode_properties(keyed);
  // Messages enough for two answers, each a page of its own.
  context.pages = [&](Ordinal from) -> Result<queue::BrowsedPage> {
    queue::BrowsedPage page;
    page.end = Ordinal(101);
    page.next = from.next();
    queue::Delivery& message = page.messages.emplace_back();
    message.offset = from;
    message.content.routing_key = "k";
    message.content.properties = properties;
    message.content.body = "x";
    return page;
  };
  const std::string text = run(options("find_messages", {"q", "7"}));
  EXPECT_TRUE(
      text.starts_with("Looking for \"7\" in queue \"q\" of vhost \"/\" ...\n"
                       "state\texchange\trouting_key\tmessage_id\tpayload_bytes\tpayload\t"
                       "payload_encoding\nready\t\tk\t7\t1\tx\tstring\n"))
      << text;
  EXPECT_EQ(std::ranges::count(text, '\n'), 103);
  run(options("find_messages", {"none", "7"}), exit_data);
  EXPECT_TRUE(error.contains("there is no queue 'none' in vhost '/'")) << error;
  run(options("find_messages", {"q"}), exit_usage);
}

TEST_F(Commands, ResetOffsetTellsWhereTheConsumerBegins) {
  catalog::DeclareQueue stream;
  stream.vhost = "/";
  stream.name = "log";
  stream.durable = true;
  stream.node = NodeId(1);
  stream.arguments = {{"x-queue-type", "longstr", "stream"}};
  context.apply(stream);
  queue::ReaderOffset mail{"mail", Ordinal(12)};
  context.readers = [&](const std::optional<queue::OffsetReset>& reset) {
    if (reset) mail.next = Ordinal(reset->to.at);
    return queue::ReaderOffsets{mail};
  };
  EXPECT_EQ(run(options("list_offsets", {"log"})),
            "Listing offsets of consumers of stream \"log\" in vhost \"/\" ...\n"
            "consumer\toffset\nmail\t12\n");
  EXPECT_EQ(run(options("reset_offset", {"log", "mail", "3"})),
            "Resetting the offset of consumer \"mail\" of stream \"log\" in vhost \"/\" to 3 ...\n"
            "consumer\toffset\nmail\t3\n");
  run(options("reset_offset", {"log", "mail", "first"}));
  EXPECT_EQ(mail.next, Ordinal(0));
  run(options("reset_offset", {"log", "mail", R"({"timestamp": 2})"}));
  EXPECT_EQ(mail.next, Ordinal(2000));
  run(options("reset_offset", {"none", "mail", "3"}), exit_data);
  EXPECT_TRUE(error.contains("there is no stream 'none' in vhost '/'")) << error;
  run(options("reset_offset", {"log", "mail"}), exit_usage);
  run(options("list_offsets"), exit_usage);
}

// An import needs a node that serves: tests/interop/moving_in/command_line_test.py.
TEST_F(Commands, DefinitionsNameAFileThatCannotBeUsed) {
  const std::string file = testing::TempDir() + "definitions.json";
  run(options("import_definitions", {file + ".none"}), exit_data);
  EXPECT_TRUE(error.contains("cannot be read")) << error;
  run(options("import_definitions", {"/dev/null"}), exit_data);
  EXPECT_TRUE(error.contains("/dev/null is empty")) << error;
  run(options("import_definitions", {testing::TempDir()}), exit_data);
  EXPECT_TRUE(error.contains("is a directory")) << error;
  run(options("export_definitions", {"/no/such/file"}), exit_data);
}

TEST_F(Commands, TracingIsSwitchedAndTheDescriptionStays) {
  inspector.vhost_rows[0].description = "the shop";
  EXPECT_EQ(run(options("trace_on")),
            "Starting tracing for vhost \"/\" ...\nTrace enabled for vhost /\n");
  EXPECT_TRUE(context.catalog()->traces("/"));
  context.catalog()->for_each_vhost(
      [](const catalog::VhostInfo& vhost) { EXPECT_EQ(vhost.description, "the shop"); });
  EXPECT_EQ(run(options("trace_off")),
            "Stopping tracing for vhost \"/\" ...\nTrace disabled for vhost /\n");
  EXPECT_FALSE(context.catalog()->traces("/"));
  Options nowhere = options("trace_on");
  nowhere.vhost = "nowhere";
  run(nowhere, exit_data);
  EXPECT_TRUE(error.contains("there is no such virtual host: nowhere")) << error;
}

TEST_F(Commands, PoliciesAndLimitsAreSetListedAndCleared) {
  Options policy = options("set_policy", {"short", "^q", R"({"max-length":5})"});
  policy.given = {{"--priority", "3"}, {"--apply-to", "queues"}};
  EXPECT_EQ(run(policy),
            "Setting policy \"short\" for pattern \"^q\" to \"{\"max-length\":5}\" with priority "
            "\"3\" for vhost \"/\" ...\n");
  EXPECT_EQ(run(options("list_policies")),
            "Listing policies for vhost \"/\" ...\n"
            "vhost\tname\tpattern\tapply-to\tdefinition\tpriority\n"
            "/\tshort\t^q\tqueues\t{\"max-length\":5}\t3\n");
  run(options("set_policy", {"bad", "^q", R"({"max-thumbs":5})"}), exit_data);
  EXPECT_TRUE(error.contains("'max-thumbs' is not recognised")) << error;
  run(options("set_policy", {"bad", "^q", "5"}), exit_usage);
  run(options("clear_policy", {"short"}));
  EXPECT_TRUE(context.catalog()->policies()->all().empty());

  run(options("set_vhost_limits", {R"({"max-queues":5,"max-connections":9})"}));
  run(options("set_vhost_limits", {R"({"max-queues":6})"}));
  EXPECT_EQ(run(options("list_vhost_limits")),
            "Listing limits for vhost \"/\" ...\nvhost\tlimits\n/\t{\"max-queues\":6}\n");
  run(options("set_vhost_limits", {R"({"max-queues":7,"max-stored-bytes":"1 pile"})"}), exit_data);
  EXPECT_TRUE(run(options("list_vhost_limits")).contains(R"({"max-queues":6})"));
  run(options("clear_vhost_limits"));
  EXPECT_FALSE(context.catalog()->has_limits());
}

TEST_F(Commands, NeedNoLoginWhereTheNodeHasItsSocket) {
  Options nobody = options("list_exchanges");
  nobody.target.user = "nobody";
  run(nobody, exit_usage);
  nobody.target.data_dir = testing::TempDir() + "warren_commands." + std::to_string(::getpid());
  std::filesystem::create_directories(nobody.target.data_dir);
  run(nobody, exit_usage);  // there is no socket: as before
  ASSERT_TRUE(server().listen_locally(nobody.target.data_dir, [](std::string_view) {
    return auth::format_basic({"guest", "guest"});
  }));
  run(nobody);
  server().stop();
  run(nobody, exit_unavailable);
}

std::expected<Options, std::string> parse(std::vector<std::string> words) {
  return parse_command_line(words);
}

TEST(CommandLine, TakesOptionsAnywhereAndInEverySpelling) {
  const auto options = parse({"/usr/sbin/rabbitmqctl", "-qs", "set_policy", "-pshop", "p",
                              "--apply_to=queues", "[a-z]", "--priority", "-3", "--", "-x"});
  ASSERT_TRUE(options) << options.error();
  EXPECT_EQ(options->tool, Tool::ctl);
  EXPECT_EQ(options->arguments, (std::vector<std::string>{"p", "[a-z]", "-x"}));
  EXPECT_EQ(options->vhost, "shop");
  EXPECT_EQ(options->value("--apply-to"), "queues");
  EXPECT_EQ(options->number("--priority", 0), -3);
  EXPECT_TRUE(options->quiet && !options->headers);
}

TEST(CommandLine, SaysWhatIsWrong) {
  EXPECT_EQ(parse({"w", "set_policy", "--priority", "x"}).error(),
            "--priority takes a whole number, not 'x'");
  EXPECT_EQ(parse({"w", "ping", "-p"}).error(), "--vhost takes VHOST");
  EXPECT_TRUE(
      parse({"w", "ping", "--local"}).error().starts_with("--local is not an option of ping"));
  for (const char* timeout : {"", "soon", "-5", "nan"})
    EXPECT_FALSE(parse({"w", "ping", "-t", timeout})) << timeout;
  EXPECT_FALSE(parse({"w", "ping", "--port", "65536"}));
}

TEST(CommandLine, TakesTimeoutsOfAWeekAndWithoutEnd) {
  EXPECT_EQ(parse({"w", "drain", "-t", "604800"})->timeout, std::chrono::weeks(1));
  EXPECT_GT(parse({"w", "drain", "-t", "infinity"})->timeout, std::chrono::weeks(50));
}

TEST(CommandLine, TellsTheLoginFromACommandsOwnUser) {
  EXPECT_EQ(parse({"w", "list_user_limits", "--user", "app"})->value("--user"), "app");
  const auto login = parse({"w", "list_user_limits", "--user", "admin", "--password", "p"});
  EXPECT_EQ(login->target.user, "admin");
  EXPECT_FALSE(login->value("--user"));
  EXPECT_TRUE(parse({"w", "-u", "admin", "delete_queue", "q", "-u"})->has("--if-unused"));
}

TEST(CommandTable, HasEachNameOnceAndFindsTheNearest) {
  std::set<std::string_view> names;
  for (const Subject& subject : subjects())
    for (const Command& command : subject.commands) {
      EXPECT_TRUE(names.insert(command.name).second) << command.name;
      EXPECT_TRUE(parse({"w", std::string(command.name)})) << command.name;
    }
  EXPECT_EQ(nearest_command("list_queus"), "list_queues");
  EXPECT_EQ(nearest_command("purge"), "purge_queue");
  EXPECT_EQ(nearest_command("cluster-status"), "cluster_status");
  EXPECT_EQ(nearest_command("zzzzzzzzzzzz"), "");
}

// Splits a command line as a shell does, provided that it uses only single quotes.
std::vector<std::string> shell_words(std::string_view line) {
  std::vector<std::string> words(1);
  bool quoted = false;
  for (const char c : line) {
    if (c == '\'')
      quoted = !quoted;
    else if (c == ' ' && !quoted)
      words.emplace_back();
    else
      words.back() += c;
  }
  std::erase(words, "");
  return words;
}

TEST(CommandTable, HasAValidExampleForEachCommand) {
  for (const Subject& subject : subjects())
    for (const Command& command : subject.commands) {
      const auto options = parse(
          shell_words("w " + std::string(command.name) + " " + std::string(command.help.example)));
      ASSERT_TRUE(options) << command.name << ": " << options.error();
      EXPECT_GE(options->arguments.size(), command.least) << command.name;
      EXPECT_LE(options->arguments.size(), command.most) << command.name;
    }
}

TEST(CommandTable, ExplainsEachOption) {
  for (const Subject& subject : subjects())
    for (const Command& command : subject.commands)
      for (const DeclaredOption& option : options_in(command.usage))
        EXPECT_NE(option_help(command.name, option.name), "") << command.name << " " << option.name;
}

TEST(Target, HasADataDirectoryOnlyForTheNodeOfTheConfigurationAndNoUser) {
  const std::string path = testing::TempDir() + "warrenctl_data_dir.conf";
  std::ofstream(path) << "management.tcp.port = 15999\ndata_dir = /somewhere\n";
  Options options;
  options.target.user.clear();
  options.target.password.clear();
  EXPECT_EQ(find_target(options, path, 0)->data_dir, "/somewhere");
  EXPECT_EQ(find_target(options, path, 15999)->data_dir, "/somewhere");
  EXPECT_EQ(find_target(options, path, 15998)->data_dir, "") << "another node";
  ::setenv("WARREN_DATA_DIR", "/elsewhere", 1);
  EXPECT_EQ(find_target(options, path, 0)->data_dir, "/elsewhere");
  ::unsetenv("WARREN_DATA_DIR");
  options.node = "warren2@10.0.0.2:15999";
  EXPECT_EQ(find_target(options, path, 0)->data_dir, "") << "on another machine";
  options.node.clear();
  options.target.user = "admin";
  EXPECT_EQ(find_target(options, path, 0)->data_dir, "") << "with that user's rights";
  options.target.data_dir = "/given";
  EXPECT_EQ(find_target(options, path, 0)->data_dir, "/given");
}

TEST(Target, ComesFromNodeOrConfigOrPort) {
  Options options;
  options.node = "warren1@127.0.0.2";
  EXPECT_EQ(find_target(options, "", 0)->text(), "127.0.0.2:15672");
  options.node = "10.0.0.1:9";
  EXPECT_EQ(find_target(options, "", 0)->text(), "10.0.0.1:9");
  EXPECT_EQ(find_target(options, "", 7)->text(), "10.0.0.1:7");
  options.node = "host:port";
  EXPECT_FALSE(find_target(options, "", 0));
  const std::string path = testing::TempDir() + "warrenctl_target.conf";
  std::ofstream(path) << "management.tcp.port = 15999\nmanagement.tcp.ip = 0.0.0.0\n";
  EXPECT_EQ(find_target({}, path, 0)->text(), "127.0.0.1:15999");
  ::setenv("WARREN_MANAGEMENT_TCP_PORT", "15998", 1);
  EXPECT_EQ(find_target({}, path, 0)->text(), "127.0.0.1:15998") << "as for the broker itself";
  ::unsetenv("WARREN_MANAGEMENT_TCP_PORT");
  EXPECT_FALSE(find_target({}, "/no/such.conf", 0));
}

}  // namespace
}  // namespace warren::ctl
