// SPDX-License-Identifier: MIT OR Apache-2.0
// The module's parameters, its thread, and its position in the kernel's log.

#include <linux/kmsg_dump.h>
#include <linux/kthread.h>
#include <linux/module.h>
#include <linux/sched/task.h>
#include <linux/utsname.h>

// This has the layout of `Parameters` in src/entry.rs.
static struct parameters {
    char *broker, *topic, *name;
    u16 port;
} parameters = {.broker = "", .topic = "kernel-log", .port = 9092};

// The parameters are read-only, since the thread borrows their strings.
module_param_named(broker, parameters.broker, charp, 0444);
MODULE_PARM_DESC(broker, "The IP address of any broker");
module_param_named(port, parameters.port, ushort, 0444);
MODULE_PARM_DESC(port, "The port of that broker, by default 9092");
module_param_named(topic, parameters.topic, charp, 0444);
MODULE_PARM_DESC(topic, "The topic, which has to exist, by default kernel-log");
module_param_named(name, parameters.name, charp, 0444);
MODULE_PARM_DESC(name, "The key of the records and the client id, by default the host's name");

static char host_name[__NEW_UTS_LEN + 1];
static struct kmsg_dump_iter position;
static struct task_struct *thread;

bool kafka_log_check(const struct parameters *parameters);
void kafka_log_run(const struct parameters *parameters);

// Writes the lines of the next message, and returns their length, or 0 if there is none. Adds the number of messages
// that have been overwritten or cleared since the previous call to `missed`.
size_t kafka_log_read(char *buffer, size_t size, u64 *missed) {
    u64 expected = position.cur_seq;
    size_t len = 0;

    if (kmsg_dump_get_line(&position, true, buffer, size, &len))
        expected++;
    *missed += position.cur_seq - expected;
    return len;
}

static int run(void *unused) {
    kafka_log_run(&parameters);
    return 0;
}

static int __init start(void) {
    if (!parameters.name) {
        strscpy(host_name, init_utsname()->nodename, sizeof host_name);
        parameters.name = host_name;
    }
    if (!kafka_log_check(&parameters))
        return -EINVAL;
    kmsg_dump_rewind(&position);
    thread = kthread_create(run, NULL, KBUILD_MODNAME);
    if (IS_ERR(thread))
        return PTR_ERR(thread);
    // The reference keeps `kthread_stop` valid if the thread has already ended, as after an oops.
    get_task_struct(thread);
    wake_up_process(thread);
    return 0;
}

static void __exit stop(void) {
    kthread_stop(thread);
    put_task_struct(thread);
}

module_init(start);
module_exit(stop);
MODULE_DESCRIPTION("Sends the kernel's log to Kafka");
MODULE_LICENSE("Dual MIT/GPL");
