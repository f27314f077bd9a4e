# Precompiles the headers of the standard library and other dependencies, for Clang.
# target_precompile_headers is not used: its output contains the checkout's path, so ccache could
# not share any object between checkouts. These files have no source in the checkout.

set(headers_standard algorithm array atomic charconv chrono deque expected filesystem functional
  future map memory mutex optional random ranges set span string thread variant vector
  fmt/format.h fmt/ranges.h boost/container/flat_map.hpp boost/container/small_vector.hpp
  boost/unordered/unordered_flat_map.hpp)
set(headers_asio ${headers_standard} boost/asio/as_tuple.hpp boost/asio/awaitable.hpp
  boost/asio/co_spawn.hpp boost/asio/generic/stream_protocol.hpp boost/asio/io_context.hpp
  boost/asio/ip/tcp.hpp boost/asio/local/stream_protocol.hpp boost/asio/steady_timer.hpp
  boost/asio/use_awaitable.hpp boost/json/value.hpp)
set(headers_tests ${headers_standard} gtest/gtest.h gmock/gmock.h)

# Compiles each target with the headers of `kind`, precompiled for its optimisation level.
function(warren_precompile kind)
  string(TOUPPER ${CMAKE_BUILD_TYPE} type)
  separate_arguments(flags UNIX_COMMAND "${CMAKE_CXX_FLAGS} ${CMAKE_CXX_FLAGS_${type}}")
  list(TRANSFORM headers_${kind} PREPEND --include= OUTPUT_VARIABLE includes)
  foreach(target IN LISTS ARGN)
    get_target_property(level ${target} COMPILE_OPTIONS)
    list(FILTER level INCLUDE REGEX "^-O")
    string(JOIN "" name precompiled_${kind} ${level})
    set(file ${CMAKE_BINARY_DIR}/${name}.pch)
    if(NOT TARGET ${name})
      add_custom_command(OUTPUT ${file} DEPFILE ${file}.d DEPENDS ${CMAKE_CXX_COMPILER}
        COMMAND ${CMAKE_CXX_COMPILER} ${flags} ${level} -g0 -pthread
                ${CMAKE_CXX23_STANDARD_COMPILE_OPTION} "-D$<JOIN:${definitions},;-D>"
                -fpch-instantiate-templates -Xclang -fno-pch-timestamp ${includes}
                -MD -MF ${file}.d -x c++-header ${first_header} -o ${file}
        COMMAND_EXPAND_LISTS VERBATIM)
      add_custom_target(${name} DEPENDS ${file})
    endif()
    add_dependencies(${target} ${name})
    target_compile_options(${target} PRIVATE -pthread "SHELL:-include-pch ${file}")
  endforeach()
endfunction()

# The compiler needs a main file. Any header outside the checkout will do.
find_file(first_header stdint.h REQUIRED)
set(definitions "$<TARGET_PROPERTY:shovel,COMPILE_DEFINITIONS>")

warren_precompile(standard raft storage proto base amqp_codec amqp10_codec routing queue session
  selector catalog auth json config metrics inspect raft_group queue_group catalog_group peers
  cluster service mqtt_codec stomp_codec)
# These must link `runtime`, which has Asio's compiled part.
warren_precompile(asio tls net amqp091 amqp10 amqp_client perf auth_backends http prometheus node
  shovel migration ctl warrenctl mqtt stomp)
get_directory_property(unit_tests DIRECTORY tests BUILDSYSTEM_TARGETS)
list(FILTER unit_tests INCLUDE REGEX "^unit_")
# GoogleTest's target passes this definition, and its header would define the macro differently.
list(APPEND definitions GTEST_HAS_PTHREAD=1)
warren_precompile(tests ${unit_tests})
if(TARGET simulation)
  get_directory_property(simulations DIRECTORY tests/simulation BUILDSYSTEM_TARGETS)
  warren_precompile(standard ${simulations})
endif()
