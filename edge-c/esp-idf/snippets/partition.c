/* Gives the client a partition of ESP-IDF as its store. Copy this into a component that requires `esp_partition`, and
 * add a line such as `kafka, data, undefined, , 64K` to the partition table.
 *
 * With flash encryption, leave the flag `encrypted` off this partition: erased flash decrypts to noise, and the store
 * needs to read 0xff. */
#include <esp_partition.h>
#include <kafka_edge.h>

static int read_partition(void *partition, uint32_t offset, uint8_t *buffer, size_t size) {
    return esp_partition_read(partition, offset, buffer, size);
}

static int write_partition(void *partition, uint32_t offset, const uint8_t *bytes, size_t size) {
    return esp_partition_write(partition, offset, bytes, size);
}

static int erase_partition(void *partition, uint32_t offset, uint32_t size) {
    return esp_partition_erase_range(partition, offset, size);
}

int use_partition(kafka_edge *kafka) {
    const esp_partition_t *partition =
        esp_partition_find_first(ESP_PARTITION_TYPE_DATA, ESP_PARTITION_SUBTYPE_ANY, "kafka");
    if (partition == NULL || partition->encrypted) {
        return KAFKA_EDGE_ERROR_FLASH;
    }
    const kafka_edge_flash flash = {.context = (void *)partition,
                                    .size = partition->size,
                                    .page_size = partition->erase_size,
                                    .word_size = 1,
                                    .read = read_partition,
                                    .write = write_partition,
                                    .erase = erase_partition};
    return kafka_edge_set_flash(kafka, &flash);
}
