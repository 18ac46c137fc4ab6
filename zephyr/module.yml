# Makes the repository a Zephyr module. West looks for this file at this path.
name: kafka-edge
build:
  cmake: edge-c/zephyr
  kconfig: edge-c/zephyr/Kconfig
