add_executable(wake wake.c board.c)
target_link_libraries(wake PRIVATE kafka_edge::sensor)
