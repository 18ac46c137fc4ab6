# Builds kafka-edge and kafka-sensor for C, by itself or with add_subdirectory().
#
# The targets are kafka_edge::kafka_edge, its transports kafka_edge::socket and kafka_edge::mbedtls, and kafka_edge::sensor.
# Besides the options below, these variables choose how the libraries are built:
#
#   KAFKA_EDGE_CODECS               The codecs that kafka-edge can write and read: gzip;snappy;lz4;zstd
#   KAFKA_EDGE_FLASH_PAGE_SIZE      The page of its store, a multiple of what the chip erases: 4096
#   KAFKA_EDGE_FLASH_WORD_SIZE      The word, up to 32 bytes and a multiple of what the chip writes: 8
#   KAFKA_EDGE_FLASH_BUFFER_SIZE    The store's buffer, which limits the size of a record: 1024
#   KAFKA_SENSOR_CODECS             The codecs that kafka-sensor reads, out of the same four: snappy;lz4
#   KAFKA_SENSOR_FLASH_PAGE_SIZE    The page of kafka-sensor's store, a power of two: 4096
#   KAFKA_SENSOR_FLASH_WORD_SIZE    Its word, a power of two up to 32: 8
#   KAFKA_EDGE_RUST_TARGET          The Rust target, if CMake cannot derive it from the C compiler
#   KAFKA_EDGE_RUST_TOOLCHAIN       Another toolchain of rustup than the default one
#   KAFKA_EDGE_BUILD_CORE           Builds Rust's core library with -Zbuild-std=core: OFF
#   KAFKA_EDGE_SYSTEM_BUILTINS      Takes memcpy() and the like from the C toolchain: ON. On Arm, turn it off if the C
#                                   library lacks __aeabi_memcpy(), which Newlib and Picolibc have
#   KAFKA_EDGE_CARGO_DIR            Cargo's build directory: one within CMake's
cmake_minimum_required(VERSION 3.20)

file(STRINGS "${CMAKE_CURRENT_LIST_DIR}/../Cargo.toml" version REGEX "^version = " LIMIT_COUNT 1)
string(REGEX MATCH "[0-9]+\\.[0-9]+\\.[0-9]+" version "${version}")
project(kafka_edge VERSION ${version} LANGUAGES C)

include(CMakePackageConfigHelpers)
include(GNUInstallDirs)
include(cmake/cargo.cmake)
include(cmake/mbedtls.cmake)

set(is_top_level OFF)
if(CMAKE_SOURCE_DIR STREQUAL PROJECT_SOURCE_DIR)
    set(is_top_level ON)
endif()
set(has_sockets OFF)
if(UNIX)
    set(has_sockets ON)
endif()
kafka_edge_find_mbedtls(has_mbedtls)

option(KAFKA_EDGE_CLIENT "Build kafka-edge. Without it, there are no transports either" ON)
option(KAFKA_EDGE_SENSOR "Add kafka-sensor, which is built if a target links it or if it is installed" ON)
option(KAFKA_EDGE_SOCKET "Build the transport for BSD sockets" ${has_sockets})
option(KAFKA_EDGE_MBEDTLS "Build the transport for Mbed TLS" ${has_mbedtls})
option(KAFKA_EDGE_EXAMPLES "Build the examples, which need sockets" ${is_top_level})
option(KAFKA_EDGE_INSTALL "Install the libraries, the headers and the package config" ${is_top_level})

set(targets "")
set(headers "")
set(archives "")

if(KAFKA_EDGE_CLIENT)
    kafka_edge_add_library(kafka_edge)
    add_library(kafka_edge::kafka_edge ALIAS kafka_edge)
    list(APPEND targets kafka_edge)
    list(APPEND headers include/kafka_edge.h)
    list(APPEND archives "${KAFKA_EDGE_ARCHIVE}")
else()
    set(KAFKA_EDGE_SOCKET OFF)
    set(KAFKA_EDGE_MBEDTLS OFF)
endif()

if(KAFKA_EDGE_SENSOR)
    kafka_edge_add_sensor_library(kafka_edge_sensor)
    add_library(kafka_edge::sensor ALIAS kafka_edge_sensor)
    set_target_properties(kafka_edge_sensor PROPERTIES EXPORT_NAME sensor)
    list(APPEND targets kafka_edge_sensor)
    list(APPEND headers ../sensor-c/include/kafka_sensor.h)
    list(APPEND archives "${KAFKA_SENSOR_ARCHIVE}")
    if(KAFKA_EDGE_INSTALL)
        add_custom_target(kafka_edge_sensor_archive ALL)
        add_dependencies(kafka_edge_sensor_archive kafka_edge_sensor)
    endif()
endif()

macro(kafka_edge_add_transport name)
    add_library(kafka_edge_${name} STATIC transport/${name}.c)
    add_library(kafka_edge::${name} ALIAS kafka_edge_${name})
    set_target_properties(kafka_edge_${name} PROPERTIES EXPORT_NAME ${name})
    target_link_libraries(kafka_edge_${name} PUBLIC kafka_edge ${ARGN})
    list(APPEND targets kafka_edge_${name})
    list(APPEND headers include/kafka_edge_${name}.h)
endmacro()

if(KAFKA_EDGE_SOCKET)
    kafka_edge_add_transport(socket)
endif()
if(KAFKA_EDGE_MBEDTLS)
    if(NOT has_mbedtls)
        message(FATAL_ERROR "Mbed TLS is missing. Add it before kafka_edge, or put it in CMAKE_PREFIX_PATH.")
    endif()
    kafka_edge_add_transport(mbedtls kafka_edge::mbedtls_libraries)
endif()

if(KAFKA_EDGE_EXAMPLES AND KAFKA_EDGE_SOCKET)
    add_subdirectory(examples)
endif()
if(KAFKA_EDGE_EXAMPLES AND KAFKA_EDGE_SENSOR AND UNIX)
    add_subdirectory(../sensor-c/examples sensor-examples)
endif()

if(KAFKA_EDGE_INSTALL)
    set(package_dir "${CMAKE_INSTALL_LIBDIR}/cmake/kafka_edge")
    configure_file(cmake/kafka_edge-config.cmake.in kafka_edge-config.cmake @ONLY)
    write_basic_package_version_file(kafka_edge-config-version.cmake COMPATIBILITY AnyNewerVersion)
    install(TARGETS ${targets} EXPORT kafka_edge)
    install(EXPORT kafka_edge NAMESPACE kafka_edge:: FILE kafka_edge-targets.cmake DESTINATION "${package_dir}")
    install(FILES ${archives} TYPE LIB)
    install(FILES ${headers} TYPE INCLUDE)
    install(FILES cmake/mbedtls.cmake "${PROJECT_BINARY_DIR}/kafka_edge-config.cmake"
        "${PROJECT_BINARY_DIR}/kafka_edge-config-version.cmake" DESTINATION "${package_dir}")
endif()
