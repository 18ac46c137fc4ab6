# The Zephyr module. It has not been built with Zephyr: see ../platforms.md.
if(NOT CONFIG_KAFKA_EDGE AND NOT CONFIG_KAFKA_SENSOR)
    return()
endif()

include(../cmake/cargo.cmake)
kafka_edge_read_kconfig()
if(CONFIG_KAFKA_EDGE)
    kafka_edge_add_library(kafka_edge ${TOOLCHAIN_C_FLAGS})
    zephyr_link_libraries(kafka_edge)
endif()
if(CONFIG_KAFKA_SENSOR)
    kafka_edge_add_sensor_library(kafka_edge_sensor ${TOOLCHAIN_C_FLAGS})
    zephyr_link_libraries(kafka_edge_sensor)
endif()

if(CONFIG_KAFKA_EDGE_SOCKET OR CONFIG_KAFKA_EDGE_MBEDTLS)
    zephyr_library_named(kafka_edge_transports)
    zephyr_library_sources_ifdef(CONFIG_KAFKA_EDGE_SOCKET ../transport/socket.c)
    zephyr_library_sources_ifdef(CONFIG_KAFKA_EDGE_MBEDTLS ../transport/mbedtls.c)
    # Zephyr has renamed the target. Its module may be loaded after this one, so `if(TARGET)` would be too early.
    zephyr_library_link_libraries_ifdef(CONFIG_KAFKA_EDGE_MBEDTLS "$<IF:$<TARGET_EXISTS:mbedtls_iface>,mbedtls_iface,mbedTLS>")
endif()
