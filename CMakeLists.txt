cmake_minimum_required(VERSION 4.4)
project(warren VERSION 0.6.0 LANGUAGES CXX
        DESCRIPTION "A clustered message broker for queues and streams")

set(oldest_GNU 16)
set(oldest_Clang 22)
if(CMAKE_CXX_COMPILER_VERSION VERSION_LESS "${oldest_${CMAKE_CXX_COMPILER_ID}}")
  message(FATAL_ERROR
    "${CMAKE_CXX_COMPILER} has the version ${CMAKE_CXX_COMPILER_VERSION}, but Warren needs GCC 16 "
    "or Clang 22. Delete ${CMAKE_BINARY_DIR}, and use a preset or name the compiler in CXX.")
endif()

set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
if(NOT CMAKE_BUILD_TYPE)
  set(CMAKE_BUILD_TYPE Release)
endif()

option(WARREN_SANITIZE "Sanitizers, as -fsanitize takes them (address,undefined or thread)" OFF)
option(WARREN_UNITY "Compile the sources of each library as one unit" ON)
set(WARREN_SEPARATE "" CACHE STRING
    "Folders or sources that are compiled file by file, such as broker/service/publish")
option(WARREN_QUICK_BUILD "Omit debug information, and optimise only the message paths" OFF)
option(WARREN_FUZZ "Build the libFuzzer targets" OFF)

set(separate_paths)
foreach(path IN LISTS WARREN_SEPARATE)
  cmake_path(ABSOLUTE_PATH path NORMALIZE)
  if(NOT EXISTS ${path})
    message(FATAL_ERROR "WARREN_SEPARATE names ${path}, which does not exist.")
  endif()
  list(APPEND separate_paths ${path})
endforeach()

find_program(CCACHE ccache)
if(CCACHE)
  # The compiler is about a fifth faster with jemalloc and huge pages.
  find_library(JEMALLOC jemalloc)
  if(JEMALLOC AND NOT CMAKE_CROSSCOMPILING)
    set(allocator LD_PRELOAD=${JEMALLOC} MALLOC_CONF=thp:always,metadata_thp:always)
  endif()
  set(CMAKE_CXX_COMPILER_LAUNCHER ${CMAKE_COMMAND} -E env ${allocator}
      CCACHE_BASEDIR=${CMAKE_SOURCE_DIR} CCACHE_NOHASHDIR=1 CCACHE_PCH_EXTSUM=1
      CCACHE_SLOPPINESS=pch_defines,time_macros ${CCACHE})
endif()
find_program(LLD NAMES ld.lld-22 ld.lld)
if(LLD AND CMAKE_CXX_COMPILER_ID STREQUAL "Clang")
  add_link_options(-fuse-ld=lld)
endif()
add_link_options(LINKER:--build-id)  # by which a node knows that a crash was another build's

# The programs contain no path of the build machine, and all checkouts share one cache.
add_compile_options("$<$<COMPILE_LANGUAGE:C,CXX>:-ffile-prefix-map=${CMAKE_SOURCE_DIR}=.>")
add_compile_options(-Wall -Wextra -Wpedantic -Werror -Wno-missing-field-initializers)
add_compile_options(-Wno-cpp)  # Debian's Abseil includes <ciso646>, which is deprecated
if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
  # GCC treats the sources that a unity file includes as headers, and warns of their private types.
  # Its other warnings vary with the optimisation level, so they are errors only in the preset gcc.
  add_compile_options(-Wno-subobject-linkage -Wno-error)
else()
  # Clang would report the deprecated features that Beast and Debian's libstdc++ use internally.
  add_compile_options(-Wno-deprecated-declarations)
  # The packages and the image use Debian's libstdc++. If a machine's configuration gave Clang a newer
  # one, its builds would accept code that theirs refuse.
  add_compile_options(--no-default-config)
  add_link_options(--no-default-config)
endif()
# A libstdc++ that was built for an old glibc, such as conda-forge's, would otherwise measure the
# timeouts of condition variables on the wall clock. A step of that clock could then hang a node.
add_compile_definitions(_GLIBCXX_USE_PTHREAD_COND_CLOCKWAIT=1)
# A library is one object, so the linker can drop unused code only by sections.
add_compile_options(-ffunction-sections -fdata-sections)
if(WARREN_SANITIZE)
  add_compile_options(-fsanitize=${WARREN_SANITIZE} -fno-omit-frame-pointer -fno-sanitize-recover=all)
  add_link_options(-fsanitize=${WARREN_SANITIZE})
endif()
include(broker/pgo/pgo.cmake)
include(broker/quick_build.cmake)

find_package(Threads REQUIRED)

# Writes a source that includes the given ones, and sets `result` to its path. CMake's own unity files
# are not used: they contain absolute paths, which ccache cannot share between checkouts.
function(warren_unit result name)
  list(TRANSFORM ARGN REPLACE "(.+)" "#include \"\\1\"\n")
  list(JOIN ARGN "" includes)
  string(REPLACE / . name ${name})
  set(unit ${CMAKE_CURRENT_BINARY_DIR}/unity/${name}.cpp)
  file(CONFIGURE OUTPUT ${unit} CONTENT "${includes}" @ONLY)
  set(${result} ${unit} PARENT_SCOPE)
endfunction()

# Sets `result` to what is compiled for the sources in DIR and its subfolders, except those that match
# EXCLUDE. More than half of the compiler's time goes into headers, so the sources are compiled as one
# unit, and their file-local names must differ. Those below each folder in SPLIT form a further unit,
# and so do those that a quick build optimises less. Those in WARREN_SEPARATE are compiled alone, with
# the options of their unit.
function(warren_sources result)
  cmake_parse_arguments(ARG "" "EXCLUDE" "DIR;SPLIT" ${ARGN})
  list(TRANSFORM ARG_DIR APPEND /*.cpp OUTPUT_VARIABLE patterns)
  file(GLOB_RECURSE sources CONFIGURE_DEPENDS ${patterns})
  if(ARG_EXCLUDE)
    list(FILTER sources EXCLUDE REGEX ${ARG_EXCLUDE})
  endif()
  if(NOT WARREN_UNITY)
    set(${result} ${sources} PARENT_SCOPE)
    return()
  endif()
  list(GET ARG_DIR 0 root)
  cmake_path(RELATIVE_PATH root BASE_DIRECTORY ${CMAKE_SOURCE_DIR})
  set(names)
  set(units)
  foreach(file IN LISTS sources)
    cmake_path(RELATIVE_PATH file BASE_DIRECTORY ${CMAKE_SOURCE_DIR} OUTPUT_VARIABLE source)
    set(name ${root})
    foreach(folder IN LISTS ARG_SPLIT)
      if(source MATCHES "^${root}/${folder}/")
        set(name ${root}/${folder})
      endif()
    endforeach()
    warren_optimisation_of(level ${source})
    if(level)
      set(name ${root}/${level})
      set(options_of_${name} ${${level}_options})
    elseif(NOT root MATCHES "^tests/")
      set(options_of_${name} ${message_path_options})
    endif()
    set(is_separate OFF)
    foreach(path IN LISTS separate_paths)
      cmake_path(IS_PREFIX path ${file} is_separate)
      if(is_separate)
        break()
      endif()
    endforeach()
    if(is_separate)
      set_property(SOURCE ${file} PROPERTY COMPILE_OPTIONS ${options_of_${name}})
      list(APPEND units ${file})
    else()
      list(APPEND names ${name})
      list(APPEND sources_of_${name} ${source})
    endif()
  endforeach()
  list(REMOVE_DUPLICATES names)
  foreach(name IN LISTS names)
    warren_unit(unit ${name} ${sources_of_${name}})
    set_property(SOURCE ${unit} PROPERTY COMPILE_OPTIONS ${options_of_${name}})
    list(APPEND units ${unit})
    foreach(source IN LISTS sources_of_${name})
      set_property(GLOBAL PROPERTY unit_of_${source} ${sources_of_${name}})  # for the mutations
    endforeach()
  endforeach()
  set(${result} ${units} PARENT_SCOPE)
endfunction()

# One static library for a folder and its subfolders. DEPS follow tests/tidy/include_table.txt.
function(warren_library name)
  cmake_parse_arguments(ARG "" "EXCLUDE" "DIR;SPLIT;DEPS" ${ARGN})
  warren_sources(sources DIR ${ARG_DIR} SPLIT ${ARG_SPLIT} EXCLUDE "${ARG_EXCLUDE}")
  if(sources)
    add_library(${name} STATIC ${sources})
    target_include_directories(${name} PUBLIC ${CMAKE_SOURCE_DIR})
    target_link_libraries(${name} PUBLIC ${ARG_DEPS})
    target_compile_options(${name} PRIVATE ${pgo_options})
  else()
    add_library(${name} INTERFACE)
    target_include_directories(${name} INTERFACE ${CMAKE_SOURCE_DIR})
    target_link_libraries(${name} INTERFACE ${ARG_DEPS})
  endif()
endfunction()

add_subdirectory(raft)
add_subdirectory(storage)
add_subdirectory(proto)
add_subdirectory(broker)
add_subdirectory(deploy/container)
add_subdirectory(deploy/package)
# The image is built without the tests.
if(EXISTS ${CMAKE_SOURCE_DIR}/tests/CMakeLists.txt)
  enable_testing()
  add_subdirectory(tests)
endif()

if((WARREN_QUICK_BUILD OR NOT WARREN_UNITY) AND CMAKE_CXX_COMPILER_ID STREQUAL "Clang"
   AND NOT CMAKE_CROSSCOMPILING)
  include(broker/precompiled_headers.cmake)
endif()
