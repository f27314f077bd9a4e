find_package(Protobuf REQUIRED)
find_package(gRPC CONFIG REQUIRED)

if(CMAKE_CROSSCOMPILING)
  find_program(grpc_plugin grpc_cpp_plugin REQUIRED)
else()
  set(grpc_plugin $<TARGET_FILE:gRPC::grpc_cpp_plugin>)
endif()

set(files command raft cluster rollback logs failures links leader_views archive archiving)
set(generated)
foreach(file ${files})
  set(out ${CMAKE_BINARY_DIR}/proto/${file})
  add_custom_command(
    OUTPUT ${out}.pb.cc ${out}.pb.h ${out}.grpc.pb.cc ${out}.grpc.pb.h
    COMMAND protobuf::protoc --proto_path=${CMAKE_SOURCE_DIR} --cpp_out=${CMAKE_BINARY_DIR}
            --grpc_out=${CMAKE_BINARY_DIR} --plugin=protoc-gen-grpc=${grpc_plugin}
            proto/${file}.proto
    WORKING_DIRECTORY ${CMAKE_SOURCE_DIR}
    DEPENDS ${CMAKE_SOURCE_DIR}/proto/${file}.proto)
  list(APPEND generated ${out}.pb.cc ${out}.grpc.pb.cc)
endforeach()

# What clang-tidy must have where nothing is built.
add_custom_target(proto_sources DEPENDS ${generated})
# Generated messages have colliding file-local names, but the services can be compiled together.
set(services ${generated})
list(FILTER services INCLUDE REGEX "grpc.pb.cc$")
set_source_files_properties(${services} PROPERTIES HEADER_FILE_ONLY ON)
list(TRANSFORM services REPLACE ".*/" "proto/")
warren_unit(unit services ${services})
set_property(SOURCE ${generated} PROPERTY COMPILE_OPTIONS ${message_path_options})
set_property(SOURCE ${unit} PROPERTY COMPILE_OPTIONS ${light_options})
add_library(proto STATIC ${generated} ${unit})
target_include_directories(proto SYSTEM PUBLIC ${CMAKE_BINARY_DIR})
target_compile_options(proto PRIVATE -w ${pgo_options})
# The library's debug checks would keep the generated code from inlining its accessors.
if(NOT WARREN_SANITIZE)
  target_compile_definitions(proto PRIVATE NDEBUG)
endif()
target_link_libraries(proto PUBLIC protobuf::libprotobuf gRPC::grpc++)
