#include "power.h"

#include "board.h"
#include "text.h"

#include <string.h>

static uint64_t random_state;
static const char *stall_moment = "";
static uint32_t passes_left;

void power_seed(uint32_t seed) {
    random_state = seed;
}

uint32_t power_random(void) {
    /* A linear congruential generator, whose upper half is random enough. */
    random_state = random_state * 6364136223846793005u + 1;
    return (uint32_t)(random_state >> 32);
}

void power_stall_at(const char *moment, uint32_t count) {
    stall_moment = moment;
    passes_left = count;
}

void power_pass(const char *moment) {
    if (strcmp(moment, stall_moment) == 0 && --passes_left == 0) {
        log_text("stalled", moment);
        for (;;) {
            board_pause();
        }
    }
}
