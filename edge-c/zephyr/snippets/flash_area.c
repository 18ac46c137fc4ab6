/* Gives the client a flash area of Zephyr as its store. The area must have pages of one size that erase to 0xff, and no
 * other user, such as the settings subsystem. */
#include <kafka_edge.h>
#include <zephyr/drivers/flash.h>
#include <zephyr/storage/flash_map.h>

static int read_area(void *area, uint32_t offset, uint8_t *buffer, size_t size) {
    return flash_area_read(area, (off_t)offset, buffer, size);
}

static int write_area(void *area, uint32_t offset, const uint8_t *bytes, size_t size) {
    return flash_area_write(area, (off_t)offset, bytes, size);
}

static int erase_area(void *area, uint32_t offset, uint32_t size) {
    return flash_area_erase(area, (off_t)offset, size);
}

/* `id` is such as PARTITION_ID(storage_partition). Older versions call the macro FIXED_PARTITION_ID. */
int use_area(kafka_edge *kafka, uint8_t id) {
    const struct flash_area *area;
    struct flash_pages_info page;
    if (flash_area_open(id, &area) != 0 || flash_area_erased_val(area) != 0xff ||
        flash_get_page_info_by_offs(flash_area_get_device(area), area->fa_off, &page) != 0) {
        return KAFKA_EDGE_ERROR_FLASH;
    }
    const kafka_edge_flash flash = {.context = (void *)area,
                                    .size = (uint32_t)area->fa_size,
                                    .page_size = (uint32_t)page.size,
                                    .word_size = flash_area_align(area),
                                    .read = read_area,
                                    .write = write_area,
                                    .erase = erase_area};
    return kafka_edge_set_flash(kafka, &flash);
}
