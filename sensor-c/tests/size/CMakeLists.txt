# The images that `report` measures. They get the library as a firmware does, with add_subdirectory().
cmake_minimum_required(VERSION 3.20)
project(kafka_sensor_size C)

add_subdirectory(../../../edge-c kafka EXCLUDE_FROM_ALL)

foreach(image PRODUCER COMMANDS SCRAM_SHA256 SCRAM_KEY SCRAM_SHA512 TEXT)
    add_executable(${image} program.c)
    target_compile_definitions(${image} PRIVATE ${image})
    target_compile_options(${image} PRIVATE -std=c99 -Wall -Wextra -Wpedantic -Wshadow -Wconversion -Werror)
    target_link_libraries(${image} PRIVATE kafka_edge::sensor)
    target_link_options(${image} PRIVATE --specs=nano.specs -nostartfiles LINKER:--entry=start,--fatal-warnings)
endforeach()
