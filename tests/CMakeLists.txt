find_package(GTest REQUIRED)
include(GoogleTest)

# One executable a folder of tests/unit, whose path mirrors the sources: tests/unit/raft tests raft/.
# Headers are nearly all that its compiler works on: the folder's own fixture and all that it includes
# are read once, and nothing is optimised. A quarter of the time.
function(warren_unit_test name)
  cmake_parse_arguments(ARG "" "DIR" "DEPS" ${ARGN})
  file(GLOB sources CONFIGURE_DEPENDS ${ARG_DIR}/*.cpp)
  if(sources)
    add_executable(unit_${name} ${sources})
    file(GLOB fixture CONFIGURE_DEPENDS ${ARG_DIR}/*fixture.h)
    if(NOT fixture)
      set(fixture <gtest/gtest.h>)
    endif()
    target_precompile_headers(unit_${name} PRIVATE ${fixture})
    target_compile_options(unit_${name} PRIVATE -O0)
    target_link_libraries(unit_${name} PRIVATE ${ARG_DEPS} GTest::gtest GTest::gmock GTest::gtest_main)
    gtest_discover_tests(unit_${name} PROPERTIES LABELS unit DISCOVERY_TIMEOUT 60)
  endif()
endfunction()

foreach(folder raft storage)
  warren_unit_test(${folder} DIR ${CMAKE_CURRENT_SOURCE_DIR}/unit/${folder} DEPS ${folder})
endforeach()
foreach(folder base amqp_codec routing queue session selector catalog runtime auth config metrics
               inspect raft_group queue_group catalog_group peers cluster service protocols/amqp091
               protocols/http protocols/prometheus shovel)
  cmake_path(GET folder FILENAME name)
  warren_unit_test(${name} DIR ${CMAKE_CURRENT_SOURCE_DIR}/unit/broker/${folder} DEPS ${name})
endforeach()
# The image is built without the tests' sources.
if(TARGET unit_queue_group)
  target_link_libraries(unit_queue_group PRIVATE catalog_group)
  target_compile_definitions(unit_queue_group PRIVATE
    OLDER_BUILDS="${CMAKE_CURRENT_SOURCE_DIR}/unit/broker/queue_group/older")
endif()

find_package(Python3 REQUIRED COMPONENTS Interpreter)
add_test(NAME install_packages COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/unit/deploy/install_packages_test.py)
set_tests_properties(install_packages PROPERTIES LABELS unit)
add_test(NAME quickstart COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/unit/deploy/quickstart_test.py)
set_tests_properties(quickstart PROPERTIES LABELS unit TIMEOUT 120 RUN_SERIAL ON)

# Its tests ask a real HTTP server.
warren_unit_test(perf DIR ${CMAKE_CURRENT_SOURCE_DIR}/unit/broker/perf DEPS perf)
warren_unit_test(ctl DIR ${CMAKE_CURRENT_SOURCE_DIR}/unit/broker/ctl DEPS ctl http)

foreach(layer scenario simulation cluster cluster/containers cluster/disks packages interop tidy fuzz bench)
  if(EXISTS ${CMAKE_CURRENT_SOURCE_DIR}/${layer}/CMakeLists.txt)
    add_subdirectory(${layer})
  endif()
endforeach()
