# The device of the power trial, against an installed kafka_edge. With a toolchain file, it is the image for QEMU.
cmake_minimum_required(VERSION 3.20)
project(kafka_edge_power LANGUAGES C)

find_package(kafka_edge CONFIG REQUIRED)

add_executable(device device.c flash.c latency.c power.c text.c)
set_target_properties(device PROPERTIES C_STANDARD 99 C_EXTENSIONS OFF)
target_compile_options(device PRIVATE -g -Wall -Wextra -Wpedantic -Wshadow -Wconversion -Werror)

if(CMAKE_CROSSCOMPILING)
    set(script "${CMAKE_CURRENT_SOURCE_DIR}/qemu/image.ld")
    target_sources(device PRIVATE qemu/machine.c qemu/modem.c qemu/semihosting.c)
    target_compile_options(device PRIVATE -Os)
    target_link_options(device PRIVATE -nostartfiles --specs=nano.specs "-T${script}")
    set_target_properties(device PROPERTIES LINK_DEPENDS "${script}")
    target_link_libraries(device PRIVATE kafka_edge::kafka_edge)
else()
    set(sanitizers -fsanitize=address,undefined -fno-sanitize-recover=all)
    target_sources(device PRIVATE host.c)
    target_compile_options(device PRIVATE -O1 ${sanitizers})
    target_link_options(device PRIVATE ${sanitizers})
    target_link_libraries(device PRIVATE kafka_edge::mbedtls kafka_edge::socket)
endif()
