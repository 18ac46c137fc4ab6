# Tests the transports of an installed kafka-edge. `run` builds and runs them.
cmake_minimum_required(VERSION 3.20)
project(kafka_edge_transport_tests LANGUAGES C)

find_package(kafka_edge CONFIG REQUIRED)

set(CMAKE_C_STANDARD 99)
set(CMAKE_C_EXTENSIONS OFF)
set(sanitizers -fsanitize=address,undefined -fno-sanitize-recover=all)
add_compile_options(-g -Wall -Wextra -Wpedantic -Wshadow -Wconversion -Werror ${sanitizers})
add_link_options(${sanitizers})

add_executable(socket_test socket_test.c)
target_link_libraries(socket_test PRIVATE kafka_edge::socket)
# The test has its own resolver, so that it can choose the addresses of a name, and no look-up leaves the machine.
target_link_options(socket_test PRIVATE LINKER:--wrap=getaddrinfo,--wrap=freeaddrinfo)

add_executable(mbedtls_test mbedtls_test.c rig.c)
target_link_libraries(mbedtls_test PRIVATE kafka_edge::mbedtls)
