# Programs that get the installed libraries with find_package().
cmake_minimum_required(VERSION 3.20)
project(kafka_sensor_installed C CXX)

find_package(kafka_edge CONFIG REQUIRED)

add_executable(wake ../../examples/wake.c ../../examples/board.c)
target_link_libraries(wake PRIVATE kafka_edge::sensor)

if(TARGET kafka_edge::socket)
    add_executable(both both.cpp)
    target_link_libraries(both PRIVATE kafka_edge::sensor kafka_edge::socket)
endif()
