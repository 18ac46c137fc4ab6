# A toolchain file for a Cortex-M4 with an FPU. For another core, copy it and change the first line of flags.
#
#   cmake -S edge-c -B build -DCMAKE_TOOLCHAIN_FILE=cmake/cortex-m4.cmake
set(CMAKE_SYSTEM_NAME Generic)
set(CMAKE_SYSTEM_PROCESSOR arm)
set(CMAKE_C_COMPILER arm-none-eabi-gcc)

# kafka_edge chooses its Rust target from these flags.
set(CMAKE_C_FLAGS_INIT "-mcpu=cortex-m4 -mthumb -mfloat-abi=hard -mfpu=fpv4-sp-d16")
string(APPEND CMAKE_C_FLAGS_INIT " -ffunction-sections -fdata-sections")

# CMake's test of the compiler cannot link a program, since it has no startup code or linker script.
set(CMAKE_TRY_COMPILE_TARGET_TYPE STATIC_LIBRARY)
