# Builds the Rust parts: kafka-edge, and kafka-sensor from ../../sensor-c.
# The CMake project, the ESP-IDF component and the Zephyr module share this file.

set(KAFKA_EDGE_RUST_TARGET "" CACHE STRING "The Rust target, if it cannot be told from the C compiler and CMAKE_C_FLAGS")
set(KAFKA_EDGE_RUST_TOOLCHAIN "" CACHE STRING "A toolchain of rustup other than the default, which is esp for Xtensa")
option(KAFKA_EDGE_BUILD_CORE "Compile Rust's core library, for a target without a prebuilt one. Xtensa implies it" OFF)
option(KAFKA_EDGE_SYSTEM_BUILTINS "Take memcpy() and the like from libc and libgcc, and not from Rust" ON)
set(KAFKA_EDGE_CARGO_DIR "${CMAKE_CURRENT_BINARY_DIR}/cargo" CACHE PATH "The build directory of cargo")
set(KAFKA_EDGE_CODECS "gzip;snappy;lz4;zstd" CACHE STRING "The compression codecs. A consumer or a store links all of them")
set(KAFKA_EDGE_FLASH_PAGE_SIZE 4096 CACHE STRING "The page size of the store: a multiple of what the chip erases")
set(KAFKA_EDGE_FLASH_WORD_SIZE 8 CACHE STRING "The word size of the store: a multiple of what the chip writes")
set(KAFKA_EDGE_FLASH_BUFFER_SIZE 1024 CACHE STRING "The buffer of the store, which limits the size of a record")
set(KAFKA_SENSOR_CODECS "snappy;lz4" CACHE STRING "The codecs that kafka-sensor reads, out of gzip;snappy;lz4;zstd")
set(KAFKA_SENSOR_FLASH_PAGE_SIZE 4096 CACHE STRING "The page size of kafka-sensor: a multiple of what the chip erases")
set(KAFKA_SENSOR_FLASH_WORD_SIZE 8 CACHE STRING "The word size of kafka-sensor: a multiple of what the chip writes")

# Sets `target` to the Rust target for the microcontroller that the C compiler builds for with these flags, or to "".
function(kafka_edge_detect_target target)
    set(empty "${CMAKE_CURRENT_BINARY_DIR}/kafka_edge_empty.c")
    file(WRITE "${empty}" "")
    set(flags ${ARGN})
    if(CMAKE_C_COMPILER_TARGET)
        list(APPEND flags "--target=${CMAKE_C_COMPILER_TARGET}")
    endif()
    execute_process(COMMAND "${CMAKE_C_COMPILER}" ${flags} -dM -E "${empty}" OUTPUT_VARIABLE macros ERROR_QUIET)
    set(abi eabi)
    if(macros MATCHES "__ARM_PCS_VFP ")
        set(abi eabihf)
    endif()
    set(name "")
    if(macros MATCHES "__linux__ ")
        # Its C library decides the target, and no macro names that.
    elseif(macros MATCHES "__ARM_ARCH_6M__ ")
        set(name thumbv6m-none-eabi)
    elseif(macros MATCHES "__ARM_ARCH_7M__ ")
        set(name thumbv7m-none-eabi)
    elseif(macros MATCHES "__ARM_ARCH_7EM__ ")
        set(name thumbv7em-none-${abi})
    elseif(macros MATCHES "__ARM_ARCH_8M_BASE__ ")
        set(name thumbv8m.base-none-eabi)
    elseif(macros MATCHES "__ARM_ARCH_8(_1)?M_MAIN__ ")
        set(name thumbv8m.main-none-${abi})
    elseif(macros MATCHES "__riscv_xlen 32" AND macros MATCHES "__riscv_compressed " AND macros MATCHES "__riscv_mul ")
        if(macros MATCHES "__riscv_float_abi_single " AND macros MATCHES "__riscv_atomic ")
            set(name riscv32imafc-unknown-none-elf)
        elseif(macros MATCHES "__riscv_float_abi_soft " AND NOT macros MATCHES "__riscv_abi_rve ")
            set(name riscv32imc-unknown-none-elf)
        endif()
    endif()
    set(${target} "${name}" PARENT_SCOPE)
endfunction()

# Stops with a message that names the variable, which the Rust compiler's would not.
function(kafka_edge_check_size variable least most power_of_two)
    set(value "${${variable}}")
    if(NOT value MATCHES "^[1-9][0-9]*$" OR value LESS least OR value GREATER most)
        message(FATAL_ERROR "${variable} is \"${value}\", and must be a decimal number from ${least} to ${most}.")
    endif()
    math(EXPR other_bits "${value} & (${value} - 1)")
    if(power_of_two AND other_bits)
        message(FATAL_ERROR "${variable} is ${value}, and must be a power of two.")
    endif()
endfunction()

# Sets the variables above from the options in esp-idf/kafka_edge/Kconfig.*.
macro(kafka_edge_read_kconfig)
    foreach(size PAGE WORD BUFFER)
        set(KAFKA_EDGE_FLASH_${size}_SIZE ${CONFIG_KAFKA_EDGE_FLASH_${size}_SIZE})
    endforeach()
    foreach(size PAGE WORD)
        set(KAFKA_SENSOR_FLASH_${size}_SIZE ${CONFIG_KAFKA_SENSOR_FLASH_${size}_SIZE})
    endforeach()
    foreach(client KAFKA_EDGE KAFKA_SENSOR)
        set(${client}_CODECS "")
        foreach(codec gzip snappy lz4 zstd)
            string(TOUPPER "CONFIG_${client}_${codec}" symbol)
            if(${symbol})
                list(APPEND ${client}_CODECS ${codec})
            endif()
        endforeach()
    endforeach()
endmacro()

# Adds an interface library with the header and the archive of kafka-edge. Sets KAFKA_EDGE_ARCHIVE to the path of the archive.
# Further arguments are compiler flags that select the processor, for an SDK that keeps them out of CMAKE_C_FLAGS.
function(kafka_edge_add_library name)
    kafka_edge_check_size(KAFKA_EDGE_FLASH_PAGE_SIZE 128 262144 ON)
    kafka_edge_check_size(KAFKA_EDGE_FLASH_WORD_SIZE 1 32 ON)
    kafka_edge_check_size(KAFKA_EDGE_FLASH_BUFFER_SIZE 64 65535 OFF)
    list(JOIN KAFKA_EDGE_CODECS "," features)
    kafka_edge_add_crate(${name} edge ALL FEATURES "${features}" FLAGS ${ARGN}
        VARIABLES KAFKA_EDGE_FLASH_PAGE_SIZE KAFKA_EDGE_FLASH_WORD_SIZE KAFKA_EDGE_FLASH_BUFFER_SIZE)
    set(KAFKA_EDGE_ARCHIVE "${archive}" PARENT_SCOPE)
endfunction()

# Adds such a library for kafka-sensor, and sets KAFKA_SENSOR_ARCHIVE. The archive is built only if a target needs it.
function(kafka_edge_add_sensor_library name)
    kafka_edge_check_size(KAFKA_SENSOR_FLASH_PAGE_SIZE 128 262144 ON)
    kafka_edge_check_size(KAFKA_SENSOR_FLASH_WORD_SIZE 1 32 ON)
    list(JOIN KAFKA_SENSOR_CODECS "," features)
    kafka_edge_add_crate(${name} sensor FEATURES "${features}" FLAGS ${ARGN}
        VARIABLES KAFKA_SENSOR_FLASH_PAGE_SIZE KAFKA_SENSOR_FLASH_WORD_SIZE)
    set(KAFKA_SENSOR_ARCHIVE "${archive}" PARENT_SCOPE)
endfunction()

# Adds the library `name` for the crate in the directory `crate`-c, and sets `archive`. With ALL, each build makes the archive.
# Cargo gets the FEATURES, and the VARIABLES in its environment. The FLAGS select the processor.
function(kafka_edge_add_crate name crate)
    cmake_parse_arguments(PARSE_ARGV 2 given ALL FEATURES "VARIABLES;FLAGS")
    get_filename_component(source "${CMAKE_CURRENT_FUNCTION_LIST_DIR}/../../${crate}-c" ABSOLUTE)
    set(file libkafka_${crate}_c.a)
    set(all "")
    if(given_ALL)
        set(all ALL)
    endif()
    set(environment "")
    foreach(variable IN LISTS given_VARIABLES)
        list(APPEND environment "${variable}=${${variable}}")
    endforeach()
    find_program(KAFKA_EDGE_CARGO cargo HINTS "$ENV{CARGO_HOME}/bin" "$ENV{HOME}/.cargo/bin" NO_CMAKE_FIND_ROOT_PATH)
    if(NOT KAFKA_EDGE_CARGO)
        message(FATAL_ERROR "kafka_edge needs cargo. Install Rust from https://rustup.rs.")
    endif()

    set(target "${KAFKA_EDGE_RUST_TARGET}")
    if(NOT target AND CMAKE_CROSSCOMPILING)
        separate_arguments(flags NATIVE_COMMAND "${CMAKE_C_FLAGS}")
        kafka_edge_detect_target(target ${flags} ${given_FLAGS})
        if(NOT target)
            message(FATAL_ERROR "Set KAFKA_EDGE_RUST_TARGET to a line of `rustc --print target-list`.")
        endif()
    endif()
    if(target MATCHES "^xtensa-")
        # Espressif's fork of Rust compiles for Xtensa, and has no prebuilt core library.
        set(KAFKA_EDGE_BUILD_CORE ON)
        if(NOT KAFKA_EDGE_RUST_TOOLCHAIN)
            set(KAFKA_EDGE_RUST_TOOLCHAIN esp)
        endif()
    endif()

    set(arguments build --locked --package kafka-${crate}-c --profile c --no-default-features
        "--features=${given_FEATURES}" --target-dir "${KAFKA_EDGE_CARGO_DIR}")
    if(KAFKA_EDGE_RUST_TOOLCHAIN)
        list(PREPEND arguments "+${KAFKA_EDGE_RUST_TOOLCHAIN}")
    endif()
    if(KAFKA_EDGE_BUILD_CORE)
        list(APPEND arguments -Zbuild-std=core)
    endif()
    if(target)
        message(STATUS "kafka_${crate}: the Rust target is ${target}")
        list(APPEND arguments --target "${target}")
    endif()
    set(objcopy "")
    if(target MATCHES "-none")
        set(objcopy "${CMAKE_OBJCOPY}")
        # Unrolled, SHA-2 takes several times the flash.
        list(APPEND arguments --config "build.rustflags=['--cfg=sha2_backend_soft=\"compact\"']")
    endif()

    # Cargo knows what is out of date, so it runs in each build.
    get_filename_component(archive "${KAFKA_EDGE_CARGO_DIR}/${target}/c/${file}" ABSOLUTE)
    add_custom_target(${name}_cargo ${all}
        COMMAND "${CMAKE_COMMAND}" -E env ${environment} "${KAFKA_EDGE_CARGO}" ${arguments}
        WORKING_DIRECTORY "${source}"
        BYPRODUCTS "${archive}"
        USES_TERMINAL VERBATIM)

    add_library(${name} INTERFACE)
    add_dependencies(${name} ${name}_cargo)
    if(KAFKA_EDGE_SYSTEM_BUILTINS)
        set(copy "${CMAKE_CURRENT_BINARY_DIR}/${file}")
        add_custom_command(OUTPUT "${copy}"
            COMMAND "${CMAKE_COMMAND}" "-DAR=${CMAKE_AR}" "-DOBJCOPY=${objcopy}"
                "-DARCHIVE=${archive}" "-DCOPY=${copy}" -P "${CMAKE_CURRENT_FUNCTION_LIST_DIR}/extract.cmake"
            DEPENDS ${name}_cargo "${archive}"
            VERBATIM)
        add_custom_target(${name}_copy ${all} DEPENDS "${copy}")
        add_dependencies(${name} ${name}_copy)
        set(archive "${copy}")
    endif()
    target_include_directories(${name} INTERFACE
        "$<BUILD_INTERFACE:${source}/include>" "$<INSTALL_INTERFACE:${CMAKE_INSTALL_INCLUDEDIR}>")
    target_link_libraries(${name} INTERFACE
        "$<BUILD_INTERFACE:${archive}>"
        "$<INSTALL_INTERFACE:$<INSTALL_PREFIX>/${CMAKE_INSTALL_LIBDIR}/${file}>")
    # The archive has one object, with a section for each function. Without this, a program would link all of them.
    if(APPLE)
        target_link_options(${name} INTERFACE "LINKER:-dead_strip")
    else()
        target_link_options(${name} INTERFACE "LINKER:--gc-sections")
    endif()
    set(archive "${archive}" PARENT_SCOPE)
endfunction()
