"""Serves three brokers of librdkafka's mock cluster. The script `test` describes the commands on the standard input."""

import ctypes
import sys
from pathlib import Path

import confluent_kafka

BROKERS = 3
PRODUCER = 0


def load_librdkafka() -> ctypes.CDLL:
    """Returns the library in the wheel of confluent-kafka, whose Python API cannot control a mock cluster."""
    folder = Path(confluent_kafka.__file__).parent.with_suffix(".libs")
    library = ctypes.CDLL(str(next(folder.glob("librdkafka*"))))
    library.rd_kafka_conf_new.restype = ctypes.c_void_p
    library.rd_kafka_new.restype = ctypes.c_void_p
    library.rd_kafka_mock_cluster_new.restype = ctypes.c_void_p
    library.rd_kafka_mock_cluster_bootstraps.restype = ctypes.c_char_p
    return library


def obey(library: ctypes.CDLL, cluster: ctypes.c_void_p, command: str) -> int:
    """Runs a command, and returns librdkafka's error code."""
    match command.encode().split():
        case [b"create", topic, count]:
            return library.rd_kafka_mock_topic_create(cluster, topic, int(count), BROKERS)
        case [b"lead", topic, partition, node]:
            return library.rd_kafka_mock_partition_set_leader(cluster, topic, int(partition), int(node))
    sys.exit(f"unknown command: {command}")


def main() -> None:
    library = load_librdkafka()
    reason = ctypes.create_string_buffer(256)
    size = ctypes.c_size_t(len(reason))
    # The client that owns the cluster would warn that it has no brokers itself.
    settings = ctypes.c_void_p(library.rd_kafka_conf_new())
    library.rd_kafka_conf_set(settings, b"log_level", b"3", reason, size)
    owner = library.rd_kafka_new(PRODUCER, settings, reason, size)
    if not owner:
        sys.exit(reason.value.decode())
    cluster = ctypes.c_void_p(library.rd_kafka_mock_cluster_new(ctypes.c_void_p(owner), BROKERS))
    print(library.rd_kafka_mock_cluster_bootstraps(cluster).decode(), flush=True)
    for command in sys.stdin:
        if error := obey(library, cluster, command):
            sys.exit(f"error {error}: {command}")
        print("done", flush=True)


if __name__ == "__main__":
    main()
