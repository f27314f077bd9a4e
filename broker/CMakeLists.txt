find_package(absl REQUIRED)
find_package(Boost 1.81 REQUIRED COMPONENTS json url)
find_package(fmt REQUIRED)
find_package(spdlog REQUIRED)
find_package(OpenSSL REQUIRED)
find_package(CLI11 REQUIRED)
find_package(CURL REQUIRED)
find_package(pugixml REQUIRED)
find_package(PkgConfig REQUIRED)
pkg_check_modules(PCRE2 REQUIRED IMPORTED_TARGET libpcre2-8)
pkg_check_modules(CJOSE REQUIRED IMPORTED_TARGET cjose)
pkg_check_modules(LDAP REQUIRED IMPORTED_TARGET ldap)
pkg_check_modules(LZ4 REQUIRED IMPORTED_TARGET liblz4)
# With the prefix ZSTD, it would overwrite the cached variables that RocksDB's package has set.
pkg_check_modules(LIBZSTD REQUIRED IMPORTED_TARGET libzstd)
pkg_check_modules(DEFLATE REQUIRED IMPORTED_TARGET libdeflate)
# Not through pkg-config, so that the packages get the build of Snappy that their RocksDB uses.
find_package(Snappy REQUIRED)
# Likewise for the RE2 that their gRPC uses. Debian has no CMake package for it.
find_library(RE2_LIBRARY re2 REQUIRED)
find_path(RE2_INCLUDE_DIR re2/re2.h REQUIRED)
add_library(Warren::re2 UNKNOWN IMPORTED GLOBAL)
set_target_properties(Warren::re2 PROPERTIES
  IMPORTED_LOCATION ${RE2_LIBRARY} INTERFACE_INCLUDE_DIRECTORIES ${RE2_INCLUDE_DIR})

# The edges of docs/architecture.md. An arrow only points down.
set(b ${CMAKE_CURRENT_SOURCE_DIR})
warren_library(base DIR ${b}/base DEPS Boost::headers fmt::fmt PkgConfig::PCRE2)
include(${b}/base/version.cmake)
warren_library(amqp_codec DIR ${b}/amqp_codec DEPS base)
warren_library(amqp10_codec DIR ${b}/amqp10_codec DEPS amqp_codec)
warren_library(routing DIR ${b}/routing DEPS base)
warren_library(mqtt_codec DIR ${b}/protocols/mqtt/codec DEPS amqp10_codec routing)
warren_library(stomp_codec DIR ${b}/protocols/stomp/codec DEPS amqp10_codec OpenSSL::Crypto)
warren_library(stream_protocol_codec DIR ${b}/protocols/stream_protocol/codec DEPS base)
warren_library(kafka_codec DIR ${b}/protocols/kafka/codec DEPS base)
warren_library(stream_log DIR ${b}/stream_log DEPS base absl::btree)
warren_library(records DIR ${b}/records
  DEPS stream_log amqp10_codec checksum PkgConfig::DEFLATE PkgConfig::LZ4 PkgConfig::LIBZSTD Snappy::snappy)
warren_library(queue DIR ${b}/queue DEPS base stream_log absl::btree)
warren_library(session DIR ${b}/session DEPS base)
warren_library(selector DIR ${b}/selector DEPS amqp_codec amqp10_codec)
warren_library(catalog DIR ${b}/catalog DEPS base routing queue selector)
warren_library(runtime DIR ${b}/runtime EXCLUDE /asio_separate.cpp$
  DEPS base Boost::headers spdlog::spdlog Threads::Threads)
# Asio is compiled once, in a source of its own.
target_sources(runtime PRIVATE ${b}/runtime/asio_separate.cpp)
target_compile_definitions(runtime PUBLIC BOOST_ASIO_SEPARATE_COMPILATION BOOST_ASIO_NO_DEPRECATED)
warren_library(auth DIR ${b}/auth DEPS amqp_codec catalog OpenSSL::Crypto)
warren_library(json DIR ${b}/json DEPS amqp_codec auth Boost::json)
warren_library(config DIR ${b}/config DEPS base)
warren_library(tls DIR ${b}/tls DEPS runtime config OpenSSL::SSL)
warren_library(net DIR ${b}/net DEPS amqp_codec runtime config tls)
warren_library(http_client DIR ${b}/http_client DEPS base tls CURL::libcurl)
warren_library(bucket DIR ${b}/bucket
  DEPS config runtime http_client checksum Boost::url absl::strings pugixml::pugixml OpenSSL::Crypto)
warren_library(auth_backends DIR ${b}/auth_backends
  DEPS auth net json http_client Boost::url PkgConfig::CJOSE PkgConfig::LDAP)
warren_library(metrics DIR ${b}/metrics DEPS base)
warren_library(history DIR ${b}/history DEPS metrics)
warren_library(inspect DIR ${b}/inspect EXCLUDE /inspect/node/ DEPS catalog json metrics)
warren_library(raft_group DIR ${b}/raft_group DEPS raft storage queue session)
warren_library(queue_group DIR ${b}/queue_group
  DEPS raft_group catalog selector amqp10_codec records proto OpenSSL::Crypto PkgConfig::LZ4)
warren_library(catalog_group DIR ${b}/catalog_group DEPS raft_group catalog proto)
warren_library(peers DIR ${b}/peers
  DEPS raft storage queue session runtime tls proto absl::synchronization OpenSSL::Crypto)
warren_library(cluster DIR ${b}/cluster
  DEPS queue_group catalog_group peers runtime inspect)
warren_library(archive DIR ${b}/archive DEPS cluster json)
# Its back end alone needs the headers of cluster.
warren_library(service DIR ${b}/service SPLIT backend DEPS auth cluster metrics records)
warren_library(amqp091 DIR ${b}/protocols/amqp091
  DEPS service net auth config metrics)
warren_library(amqp10 DIR ${b}/protocols/amqp10
  DEPS amqp10_codec selector service net auth config metrics)
warren_library(mqtt_state DIR ${b}/protocols/mqtt/state DEPS queue_group mqtt_codec)
warren_library(mqtt_session DIR ${b}/protocols/mqtt/session DEPS mqtt_state service)
warren_library(mqtt DIR ${b}/protocols/mqtt EXCLUDE "/protocols/mqtt/(codec|state|session)/"
  DEPS mqtt_session net auth config metrics)
warren_library(stomp DIR ${b}/protocols/stomp EXCLUDE /protocols/stomp/codec/
  DEPS stomp_codec selector service net auth config metrics)
warren_library(stream_protocol DIR ${b}/protocols/stream_protocol
  EXCLUDE "/protocols/stream_protocol/(codec|state)/"
  DEPS stream_protocol_codec records service net auth config metrics)
warren_library(kafka_groups DIR ${b}/protocols/kafka/groups ${b}/protocols/kafka/transactions
  DEPS queue_group kafka_codec)
warren_library(kafka DIR ${b}/protocols/kafka EXCLUDE "/protocols/kafka/(codec|groups|transactions)/"
  DEPS kafka_codec kafka_groups records service net auth config metrics Warren::re2)
warren_library(prometheus DIR ${b}/protocols/prometheus
  DEPS net inspect catalog runtime metrics Boost::url)
warren_library(amqp_client DIR ${b}/amqp_client DEPS amqp_codec amqp10_codec runtime tls Boost::url)
warren_library(stream_client DIR ${b}/stream_client DEPS amqp_client records stream_protocol_codec)
warren_library(shovel DIR ${b}/shovel DEPS amqp_client json)
warren_library(jobs DIR ${b}/jobs DEPS catalog json)
warren_library(federation DIR ${b}/federation DEPS shovel catalog jobs)
warren_library(http DIR ${b}/protocols/http
  DEPS service net inspect catalog amqp_codec mqtt kafka runtime auth config metrics shovel json
       federation amqp10_codec Boost::url)
# Ninja compiles in this order if a library follows all its dependencies. This unit is the largest, and
# must not be left for last. The store's options are separate, because tests open the store on a disk
# that loses power.
warren_library(node DIR ${b}/node ${b}/inspect/node EXCLUDE /store_options.cpp$
  DEPS amqp091 amqp10 mqtt stomp stream_protocol kafka auth_backends history http prometheus shovel
       archive bucket)
# As an ordinary dependency, its generated source would delay this unit.
target_link_libraries(node INTERFACE version)
warren_library(migration DIR ${b}/migration
  DEPS shovel federation inspect mqtt_codec kafka_codec stream_client)
warren_library(failover_test DIR ${b}/failover_test DEPS amqp_client Boost::json)

# The operator's command line. Everything but main is a library, so that tests reach it.
warren_library(ctl DIR ${b}/ctl EXCLUDE /main.cpp$
  DEPS base version config runtime net auth migration failover_test json)
add_executable(warrenctl ${b}/ctl/main.cpp)
target_link_libraries(warrenctl PRIVATE ctl)
warren_link_optimised_first(warrenctl shovel amqp_client amqp_codec base)
set(WARRENCTL_NAMES rabbitmqctl rabbitmq-diagnostics rabbitmq-plugins rabbitmq-queues
  rabbitmq-streams rabbitmq-upgrade CACHE INTERNAL "It goes by the name that it is called by")
foreach(name IN LISTS WARRENCTL_NAMES)
  file(CREATE_LINK warrenctl ${CMAKE_CURRENT_BINARY_DIR}/${name} SYMBOLIC)
endforeach()

add_executable(warren-server main.cpp node/store_options.cpp)
target_link_libraries(warren-server PRIVATE node)
warren_link_optimised_first(warren-server)
include(${b}/protocols/http/web/assets.cmake)

# Threads free what others allocated: glibc keeps a third more resident under load, and gives little
# of it back. Sanitizers bring their own.
if(NOT WARREN_SANITIZE)
  find_library(JEMALLOC jemalloc REQUIRED)
  target_link_libraries(warren-server PRIVATE ${JEMALLOC})
endif()

# The load generator.
warren_library(perf DIR ${b}/perf EXCLUDE /main.cpp$
  DEPS amqp_client mqtt_codec stomp_codec stream_client CLI11::CLI11)
add_executable(warren-perf ${b}/perf/main.cpp)
target_link_libraries(warren-perf PRIVATE perf)

# Percent coding and base64. These libraries use them only in their sources.
foreach(library amqp10_codec stomp_codec net amqp10)
  target_link_libraries(${library} PRIVATE Boost::url)
endforeach()
foreach(library stomp_codec catalog auth auth_backends service)
  target_link_libraries(${library} PRIVATE absl::strings)
endforeach()
