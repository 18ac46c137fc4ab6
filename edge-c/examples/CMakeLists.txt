add_executable(sensor sensor.c)
target_link_libraries(sensor PRIVATE kafka_edge::socket)

add_executable(worker worker.c)
target_link_libraries(worker PRIVATE kafka_edge::socket)

if(TARGET kafka_edge::mbedtls)
    add_executable(secure_sensor secure_sensor.c)
    target_link_libraries(secure_sensor PRIVATE kafka_edge::socket kafka_edge::mbedtls)
endif()
