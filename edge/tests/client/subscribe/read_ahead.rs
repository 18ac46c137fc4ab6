//! A consumer whose fetch buffer is large enough for requests before it is empty.

use super::*;

fn read_through_a_truncation() {
    let site = Site::new(Release::V4_4, 1);
    (0..700).for_each(|_| site.cluster.append("jobs", 0, None, &[0; 10_000]));
    let memory = Box::leak(Box::new(Memory::<{ 8 << 20 }>::new()));
    let mut device = Device::new(&site.cluster, memory, ALONE);
    device.chunk = 1 << 16;
    let mut jobs = device.kafka.subscribe("jobs", Start::Oldest).unwrap();
    site.devices.borrow_mut().push((device, None));
    site.work(10);
    let mut buffer = [0; 10_100];
    let mut poll = |count| {
        let mut records = Vec::new();
        while records.len() < count {
            site.work(1);
            if let Some(Event::Record(record)) = jobs.try_poll(&mut buffer) {
                records.push((record.offset, record.value[0]));
            }
        }
        records
    };
    poll(100);

    site.cluster.elect_unclean("jobs", 0, 50);
    (0..700).for_each(|_| site.cluster.append("jobs", 0, None, &[1]));
    // The client learns of the new leader before its next Fetch request.
    site.work(400);
    let first_new = poll(400).into_iter().find(|(_, value)| *value == 1);
    assert_eq!(first_new, Some((50, 1)));
}

#[test]
fn buffered_records_of_a_truncated_log_do_not_hide_the_ones_that_replace_them() {
    let thread = std::thread::Builder::new().stack_size(64 << 20);
    thread.spawn(read_through_a_truncation).unwrap().join().unwrap();
}
