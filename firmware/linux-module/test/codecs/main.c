// SPDX-License-Identifier: MIT OR Apache-2.0
// A module only for the test. While it loads, it runs each job of src/lib.rs on a new kernel thread, and logs the stack
// that the job took. It also logs the stack that the thread of kafka_log has taken so far.

// As an object of its own, the shim would overwrite that of kafka_log.
#include "../../shim.c"

#include <linux/module.h>
#include <linux/sched/signal.h>
#include <linux/sched/task_stack.h>

static ushort port;
module_param(port, ushort, 0444);
MODULE_PARM_DESC(port, "The port of the broker");

// This is in the order of the ids in a batch's attributes, from 1 on.
static const char *const codecs[] = {"gzip", "snappy", "lz4", "zstd"};

struct job {
    u8 codec;
    bool writes, has_passed;
    size_t stack;
    struct completion done;
};

bool kafka_codecs_run(u16 port, u8 codec, bool writes);

// Returns the most bytes that a thread has had on its stack. The kernel zeroes a new stack, except for the last word.
static size_t deepest_stack(struct task_struct *task) {
    unsigned long *word = end_of_stack(task) + 1;

    while (!*word)
        word++;
    return task_stack_page(task) + THREAD_SIZE - (void *)word;
}

static int run(void *argument) {
    struct job *job = argument;

    job->has_passed = kafka_codecs_run(port, job->codec, job->writes);
    job->stack = deepest_stack(current);
    kthread_complete_and_exit(&job->done, 0);
}

static int run_on_thread(u8 codec, bool writes) {
    struct job job = {.codec = codec, .writes = writes};
    struct task_struct *thread;

    init_completion(&job.done);
    thread = kthread_run(run, &job, KBUILD_MODNAME);
    if (IS_ERR(thread))
        return PTR_ERR(thread);
    wait_for_completion(&job.done);
    if (!job.has_passed)
        return -EIO;
    pr_info("stack: %zu of %lu bytes to %s %s\n", job.stack, THREAD_SIZE, writes ? "write" : "fetch",
            codecs[codec - 1]);
    return 0;
}

static int __init start(void) {
    struct task_struct *task;
    int error = 0;

    // The test keeps kafka_log loaded meanwhile, so that thread keeps its stack.
    rcu_read_lock();
    for_each_process(task) {
        if (!strcmp(task->comm, "kafka_log"))
            pr_info("stack: %zu of %lu bytes to send the log\n", deepest_stack(task), THREAD_SIZE);
    }
    rcu_read_unlock();

    for (u8 codec = 1; codec <= ARRAY_SIZE(codecs) && !error; codec++)
        error = run_on_thread(codec, true) ?: run_on_thread(codec, false);
    return error;
}

module_init(start);
MODULE_DESCRIPTION("Tests compression in a kernel thread");
MODULE_LICENSE("Dual MIT/GPL");
