#!/usr/bin/env python3
"""The server of an earlier release, for tests of mixed clusters and upgrades: built once from the
history of this repository, and kept in ${XDG_CACHE_HOME:-~/.cache}/warren. Prints where it is.

It is the latest release, unless WARREN_TEST_RELEASED_LEVEL names the newest level of another.
With --exists, nothing is built, and the exit status says whether the server is available.
"""

import os
import pathlib
import shutil
import signal
import subprocess
import sys
import tempfile

import released_units

COMMITS = {1: "395b6eb640f14e22666653f9853f94008d369496",
           2: "0d92d3d5c75aaa852993bc1a113ce7b5b66c9bc0",
           3: "7f3cdb92efd48352397ceb7dc7ce756ce8830fcf",
           4: "76601ea74b120bc4ee41d126d884f92031d4afef",
           5: "1f622170fac516a4de44f82f2ef6b0af16dc2f29"}
LEVEL = int(os.environ.get("WARREN_TEST_RELEASED_LEVEL") or max(COMMITS))
COMMIT = COMMITS[LEVEL]
ROOT = pathlib.Path(__file__).resolve().parents[2]
HISTORY_IS_MISSING = 77  # ctest counts it as skipped
# The compiler is about a fifth faster with jemalloc and huge pages.
FAST_ALLOCATOR = {"LD_PRELOAD": "libjemalloc.so.2", "MALLOC_CONF": "thp:always,metadata_thp:always"}
# The tests put load only on the path of an AMQP 0-9-1 message, so the rest is not optimised.
UNOPTIMISED = """
foreach(library auth_backends config http json prometheus shovel node)
  if(TARGET ${library})
    target_compile_options(${library} PRIVATE -O0)
  endif()
endforeach()
"""
# Also removes the release's own link order, which has some of these libraries first.
UNOPTIMISED_AT_LEVEL_4 = """
foreach(library auth catalog_group history inspect jobs federation amqp_client net tls selector
                records amqp10_codec amqp10 mqtt_codec mqtt_state mqtt_session mqtt stomp_codec
                stomp stream_protocol_codec stream_protocol kafka_codec kafka_groups kafka)
  target_compile_options(${library} PRIVATE -O0)
endforeach()
get_target_property(sources warren-server SOURCES)
list(FILTER sources EXCLUDE REGEX TARGET_OBJECTS)
set_property(TARGET warren-server PROPERTY SOURCES ${sources})
"""
# Appended to the release's broker/quick_build.cmake.
QUICKER_BUILD = """
set(message_path_options ${light_options})
list(APPEND unoptimised_sources auth/ json/ catalog_group/ history/ inspect/ jobs/ federation/
  shovel/ amqp_client/ net/ tls/ selector/ records/ amqp10_codec/
  "protocols/(amqp10|mqtt|stomp|stream_protocol|kafka)/")
"""
# The linker keeps the first copy of an inline function, which must be an optimised one.
OPTIMISED_FIRST = """
foreach(library amqp091 service cluster peers queue_group raft_group runtime queue session catalog
                routing amqp_codec storage raft proto base)
  target_sources(warren-server PRIVATE $<TARGET_OBJECTS:${library}>)
endforeach()
"""
# Most of the compiler's time goes into headers, so all libraries share one precompiled set. Clang's
# validation would reject it for other optimisation levels and definitions.
SHARED_HEADERS = """
file(TOUCH ${CMAKE_BINARY_DIR}/headers.cpp)
add_library(headers OBJECT ${CMAKE_BINARY_DIR}/headers.cpp)
add_dependencies(headers proto_sources)
target_include_directories(headers PRIVATE $<TARGET_PROPERTY:node,INCLUDE_DIRECTORIES>)
target_compile_definitions(headers PRIVATE $<TARGET_PROPERTY:runtime,COMPILE_DEFINITIONS>)
target_compile_options(headers PRIVATE -pthread)
target_precompile_headers(headers PRIVATE <grpcpp/grpcpp.h> <broker/cluster/lanes.h>
  <broker/protocols/amqp091/connection.h> <broker/protocols/http/collect.h> <broker/node.h>)
foreach(target warren-server node http prometheus shovel amqp091 service cluster peers queue_group
               catalog_group raft_group queue catalog selector routing amqp_codec storage proto)
  set_property(TARGET ${target} PROPERTY PRECOMPILE_HEADERS)
  target_precompile_headers(${target} REUSE_FROM headers)
  target_compile_options(${target} PRIVATE "SHELL:-Xclang -fno-validate-pch")
endforeach()
"""
# Fast enough for the tests' load, and almost as quick to compile as -O0. Not for benchmarks.
LIGHT_OPTIMISATION = ("-O1 -mllvm -fast-isel -mllvm -inline-threshold=25 "
                      "-mllvm -inlinehint-threshold=25")


class HistoryIsMissing(Exception):
    pass


def cache():
    home = os.environ.get("XDG_CACHE_HOME") or pathlib.Path.home() / ".cache"
    return pathlib.Path(home) / "warren" / COMMIT


def run(*command, **options):
    subprocess.run([str(word) for word in command], check=True, stdout=sys.stderr, **options)


def configure(source):
    """From level 3 on, a release combines its sources and precompiles its headers itself."""
    if LEVEL >= 5:
        with (source / "broker/quick_build.cmake").open("a") as rules:
            rules.write(QUICKER_BUILD)
        run("cmake", "--preset", "release", "--log-level=WARNING", "-DWARREN_PGO=off", cwd=source)
        return
    with (source / "CMakeLists.txt").open("a") as rules:
        rules.write(UNOPTIMISED)
        if LEVEL == 2:
            rules.write(OPTIMISED_FIRST + SHARED_HEADERS)
            for folder in (source / "raft", source / "storage", *source.glob("broker/**/")):
                released_units.combine(folder)
        if LEVEL == 4:
            rules.write(UNOPTIMISED_AT_LEVEL_4 + OPTIMISED_FIRST)
    without_profile = ["-DWARREN_PGO=off"] if LEVEL >= 3 else []
    run("cmake", "--preset", "release", "--log-level=WARNING", *without_profile,
        f"-DCMAKE_CXX_FLAGS_RELWITHDEBINFO={LIGHT_OPTIMISATION} -w", cwd=source)


def build(into):
    if subprocess.run(["git", "-C", ROOT, "cat-file", "-e", f"{COMMIT}^{{commit}}"],
                      capture_output=True, check=False).returncode:
        raise HistoryIsMissing(
            f"{ROOT} has not the commit {COMMIT[:7]}, from which the released program is built. "
            "Fetch it: git fetch --unshallow (in a checkout without its remote: clone it whole). "
            f"Or put that program at {into}/warren-server")
    print(f"Building the released program ({COMMIT[:7]}), once; it is kept in {into} ...",
          file=sys.stderr, flush=True)
    into.parent.mkdir(parents=True, exist_ok=True)
    with tempfile.TemporaryDirectory(dir=into.parent) as scratch:
        source = pathlib.Path(scratch) / "source"
        source.mkdir()
        archive = pathlib.Path(scratch) / "source.tar"
        run("git", "-C", ROOT, "archive", "--output", archive, COMMIT)
        run("tar", "-xf", archive, "-C", source)
        configure(source)
        jobs = os.environ.get("WARREN_BUILD_JOBS") or len(os.sched_getaffinity(0))
        run("ninja", "-C", source / "build/release", "-j", jobs, "warren-server",
            env=os.environ | FAST_ALLOCATOR | {"CCACHE_DISABLE": "1"})
        made = pathlib.Path(scratch) / "made"
        made.mkdir()
        run("strip", "--strip-debug", "-o", made / "warren-server",
            source / "build/release/broker/warren-server")
        shutil.rmtree(into, ignore_errors=True)
        made.rename(into)


def existing_server():
    """The program that WARREN_TEST_RELEASED names, or the cached one, or None."""
    if given := os.environ.get("WARREN_TEST_RELEASED"):
        return pathlib.Path(given)
    cached = cache() / "warren-server"
    return cached if cached.exists() else None


def server():
    """The program's path. It is built if necessary."""
    if not existing_server():
        build(cache())
    return existing_server()


if __name__ == "__main__":
    if sys.argv[1:] == ["--exists"]:
        sys.exit(0 if existing_server() else 1)
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))  # deletes an unfinished build
    try:
        print(server())
    except HistoryIsMissing as missing:
        print(f"released.py: {missing}", file=sys.stderr)
        sys.exit(HISTORY_IS_MISSING)
