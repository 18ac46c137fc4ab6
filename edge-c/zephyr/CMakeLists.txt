# The Zephyr module. It has not been built with Zephyr: see ../platforms.md.
if(NOT CONFIG_KAFKA_EDGE)
    return()
endif()

include(../cmake/cargo.cmake)
kafka_edge_read_kconfig()
kafka_edge_add_library(kafka_edge ${TOOLCHAIN_C_FLAGS})
zephyr_link_libraries(kafka_edge)

if(CONFIG_KAFKA_EDGE_SOCKET OR CONFIG_KAFKA_EDGE_MBEDTLS)
    zephyr_library_named(kafka_edge_transports)
    zephyr_library_sources_ifdef(CONFIG_KAFKA_EDGE_SOCKET ../transport/socket.c)
    zephyr_library_sources_ifdef(CONFIG_KAFKA_EDGE_MBEDTLS ../transport/mbedtls.c)
    zephyr_library_link_libraries_ifdef(CONFIG_KAFKA_EDGE_MBEDTLS mbedTLS)
endif()
