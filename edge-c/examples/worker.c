/* Does the jobs in a topic as a member of a group. It commits only finished jobs, so a crash loses none. */
#include <kafka_edge_socket.h>
#include <stdio.h>

enum { JOBS_PER_COMMIT = 100 };

static uint64_t memory[131072 / sizeof(uint64_t)];
static unsigned uncommitted;
static bool must_commit;

/* A job can come twice, so it has to be safe to repeat. */
static void do_job(const kafka_edge_message *job) {
    if (job->value != NULL) {
        fprintf(stderr, "job: %.*s\n", (int)job->value_size, (const char *)job->value);
    }
}

/* Handles the next job or event. Returns false if there is none. */
static bool consume(kafka_edge *kafka) {
    char buffer[1024];
    kafka_edge_message job;
    const int result = kafka_edge_consume(kafka, "jobs", buffer, sizeof buffer, &job);
    switch (result) {
    case KAFKA_EDGE_OK:
        do_job(&job);
        uncommitted++;
        break;
    case KAFKA_EDGE_LONG: /* To do longer jobs, call kafka_edge_consume_rest() instead. */
        fprintf(stderr, "skipped: a job of %zu bytes\n", job.total_value_size);
        kafka_edge_skip_rest(kafka, "jobs");
        uncommitted++;
        break;
    case KAFKA_EDGE_MISSED:
        fprintf(stderr, "skipped: %s\n", kafka_edge_code_text(result));
        uncommitted++;
        break;
    case KAFKA_EDGE_PROBLEM:
        kafka_edge_format_problem(kafka, 0, buffer, sizeof buffer);
        fprintf(stderr, "%s\n", buffer);
        break;
    case KAFKA_EDGE_PENDING:
    case KAFKA_EDGE_ASSIGNED:
    case KAFKA_EDGE_REVOKED:
        break;
    default:
        fprintf(stderr, "jobs: %s\n", kafka_edge_code_text(result));
    }
    /* After KAFKA_EDGE_REVOKED, the next kafka_edge_consume() can give the partition up. */
    const bool is_last = result == KAFKA_EDGE_PENDING || result == KAFKA_EDGE_REVOKED;
    must_commit = uncommitted >= JOBS_PER_COMMIT || (is_last && uncommitted > 0);
    return result >= 0 && result != KAFKA_EDGE_PENDING;
}

/* Returns false while the commit is under way. */
static bool commit(kafka_edge *kafka) {
    const int result = kafka_edge_commit(kafka, "jobs");
    if (result == KAFKA_EDGE_PENDING) {
        return false;
    }
    if (result < 0) {
        fprintf(stderr, "commit: %s\n", kafka_edge_code_text(result));
    }
    /* The client retries by itself, but a lost partition needs a new commit after the next kafka_edge_consume(). */
    if (result != KAFKA_EDGE_ERROR_PARTITION_LOST) {
        uncommitted = 0;
    }
    must_commit = false;
    return true;
}

int main(int argc, char **argv) {
    kafka_edge *kafka;
    kafka_edge_socket socket;
    kafka_edge_transport transport = kafka_edge_socket_transport(&socket);
    const char *brokers = argc > 1 ? argv[1] : "localhost:9092";
    int result = kafka_edge_init(&kafka, memory, sizeof memory, brokers, &transport, kafka_edge_socket_clock);
    if (result == KAFKA_EDGE_OK) {
        kafka_edge_set_group_id(kafka, "workers");
        kafka_edge_set_option(kafka, KAFKA_EDGE_OPTION_ENABLE_AUTO_COMMIT, 0);
        result = kafka_edge_start(kafka); /* This also returns the error of an option. */
    }
    if (result < 0 || (result = kafka_edge_subscribe(kafka, "jobs", KAFKA_EDGE_OLDEST)) < 0) {
        fprintf(stderr, "%s\n", kafka_edge_code_text(result));
        return 1;
    }
    for (;;) {
        /* Heartbeats need kafka_edge_process(), so it runs between any two jobs. */
        const bool has_more = must_commit ? commit(kafka) : consume(kafka) || must_commit;
        uint32_t wait_ms;
        kafka_edge_process(kafka, &wait_ms);
        kafka_edge_socket_wait(&socket, has_more ? 0 : wait_ms);
    }
}
