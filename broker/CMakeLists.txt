find_package(absl REQUIRED)
find_package(Boost 1.81 REQUIRED COMPONENTS json url)
find_package(fmt REQUIRED)
find_package(spdlog REQUIRED)
find_package(OpenSSL REQUIRED)
find_package(CLI11 REQUIRED)
find_package(PkgConfig REQUIRED)
pkg_check_modules(PCRE2 REQUIRED IMPORTED_TARGET libpcre2-8)

# The edges of docs/architecture.md. An arrow only points down.
set(b ${CMAKE_CURRENT_SOURCE_DIR})
warren_library(base DIR ${b}/base DEPS Boost::headers fmt::fmt PkgConfig::PCRE2)
warren_library(amqp_codec DIR ${b}/amqp_codec DEPS base)
warren_library(routing DIR ${b}/routing DEPS base)
warren_library(queue DIR ${b}/queue PRECOMPILE broker/queue/machine.h DEPS base absl::btree)
warren_library(session DIR ${b}/session DEPS base)
warren_library(selector DIR ${b}/selector DEPS amqp_codec)
warren_library(catalog DIR ${b}/catalog PRECOMPILE broker/catalog/catalog.h
  DEPS base routing queue)
warren_library(runtime DIR ${b}/runtime DEPS base Boost::headers spdlog::spdlog Threads::Threads)
# Asio is compiled once, in runtime/asio_separate.cpp.
target_compile_definitions(runtime PUBLIC BOOST_ASIO_SEPARATE_COMPILATION BOOST_ASIO_NO_DEPRECATED)
warren_library(auth DIR ${b}/auth DEPS base OpenSSL::Crypto)
warren_library(config DIR ${b}/config DEPS base CLI11::CLI11)
warren_library(metrics DIR ${b}/metrics DEPS base)
warren_library(inspect DIR ${b}/inspect DEPS base metrics)
warren_library(raft_group DIR ${b}/raft_group DEPS raft storage queue session)
warren_library(queue_group DIR ${b}/queue_group PRECOMPILE broker/queue_group/reconciler.h
  DEPS raft_group catalog selector amqp_codec proto OpenSSL::Crypto)
warren_library(catalog_group DIR ${b}/catalog_group DEPS raft_group catalog proto)
warren_library(peers DIR ${b}/peers PRECOMPILE broker/peers/stream.h
  DEPS raft storage queue session runtime proto absl::synchronization OpenSSL::Crypto)
warren_library(cluster DIR ${b}/cluster PRECOMPILE broker/cluster/lane.h
  DEPS queue_group catalog_group peers runtime inspect)
warren_library(service DIR ${b}/service PRECOMPILE broker/service/order.h DEPS cluster metrics)
warren_library(amqp091 DIR ${b}/protocols/amqp091 PRECOMPILE broker/protocols/amqp091/connection.h
  DEPS service auth config metrics)
warren_library(http DIR ${b}/protocols/http PRECOMPILE broker/protocols/http/collect.h
  DEPS service inspect catalog amqp_codec runtime auth config metrics shovel Boost::json Boost::url)
warren_library(prometheus DIR ${b}/protocols/prometheus
  DEPS inspect catalog runtime metrics Boost::url)
warren_library(shovel DIR ${b}/shovel DEPS amqp_codec runtime Boost::json Boost::url)

# The operator's command line. Everything but main is a library, so that tests reach it.
file(GLOB ctl_sources CONFIGURE_DEPENDS ${b}/ctl/*.cpp)
list(REMOVE_ITEM ctl_sources ${b}/ctl/main.cpp)
add_library(ctl STATIC ${ctl_sources})
target_link_libraries(ctl PUBLIC base config runtime auth shovel Boost::json CLI11::CLI11)
target_compile_definitions(ctl PUBLIC WARREN_VERSION="${PROJECT_VERSION}")
target_precompile_headers(ctl PRIVATE <fmt/format.h> <boost/json.hpp> <chrono> <expected> <map>)
add_executable(warrenctl ${b}/ctl/main.cpp)
target_link_libraries(warrenctl PRIVATE ctl)
set(WARRENCTL_NAMES rabbitmqctl rabbitmq-diagnostics rabbitmq-plugins rabbitmq-queues
  rabbitmq-streams rabbitmq-upgrade CACHE INTERNAL "It goes by the name that it is called by")
foreach(name IN LISTS WARRENCTL_NAMES)
  file(CREATE_LINK warrenctl ${CMAKE_CURRENT_BINARY_DIR}/${name} SYMBOLIC)
endforeach()

# The broker. How it opens its store is apart: tests open it on a disk that loses power.
file(GLOB node_sources CONFIGURE_DEPENDS ${b}/*.cpp ${b}/inspect/node/*.cpp)
list(REMOVE_ITEM node_sources ${b}/main.cpp ${b}/store_options.cpp)
add_library(node STATIC ${node_sources})
target_link_libraries(node PUBLIC amqp091 http prometheus shovel)
target_precompile_headers(node PRIVATE <broker/node.h>)
target_compile_definitions(node PUBLIC WARREN_VERSION="${PROJECT_VERSION}")
add_executable(warren-server main.cpp store_options.cpp)
target_link_libraries(warren-server PRIVATE node)

# Threads free what others allocated: glibc keeps a third more resident under load, and gives little
# of it back. Sanitizers bring their own.
if(NOT WARREN_SANITIZE)
  find_library(JEMALLOC jemalloc REQUIRED)
  target_link_libraries(warren-server PRIVATE ${JEMALLOC})
endif()

# The load generator.
file(GLOB perf_sources CONFIGURE_DEPENDS ${b}/perf/*.cpp)
list(REMOVE_ITEM perf_sources ${b}/perf/main.cpp)
add_library(perf STATIC ${perf_sources})
target_link_libraries(perf PUBLIC base amqp_codec runtime CLI11::CLI11)
add_executable(warren-perf ${b}/perf/main.cpp)
target_link_libraries(warren-perf PRIVATE perf)
