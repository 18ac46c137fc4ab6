//! Files without data, and files that cannot be replaced.

use super::migration::frame;
use super::model::{Disk, FAULTS, at_every_operation};
use super::*;

#[test]
fn creation_survives_a_fault_at_any_operation() {
    for (seed, len) in seeds().flat_map(|seed| [0, 10, 100_000].map(|len| (seed, len))) {
        at_every_operation(seed, &FAULTS, |disk| {
            disk.install(&vec![0; len], &[]);
            disk.state().is_mount_point = true;
            let mut store = disk.power_cycle(disk.open_through_faults());
            assert!(!store.container.header().has_lost_values);
            assert_entries(&mut store, []);
        });
    }
}

#[test]
fn any_part_of_the_first_header_is_no_data() {
    let disk = Disk::new(0);
    disk.state().free = 4096;
    assert_eq!(disk.open().unwrap_err().kind(), io::ErrorKind::StorageFull);
    for len in 0..=76 {
        let mut file = disk.file();
        file[len..].fill(0);
        assert!(push(&mut Disk::with_file(&file).open().unwrap(), 0, 10).unwrap());
    }
}

#[test]
fn zeros_with_an_unreadable_sector_are_left_untouched() {
    let disk = Disk::with_file(&[0; 20_000]);
    disk.state().bad_page = Some(2);
    assert_eq!(disk.open().unwrap_err().to_string(), "EIO");
    assert!(disk.file() == [0; 20_000]);
}

#[test]
fn a_mount_point_of_format_1_is_left_untouched_and_named_as_the_cause() {
    let file = [&b"kafkaed1"[..], &frame(0, 0, &entry(0, 10))].concat();
    let disk = Disk::with_file(&file);
    disk.state().is_mount_point = true;
    let error = disk.open().unwrap_err();
    assert_eq!(error.kind(), io::ErrorKind::Unsupported);
    assert!(error.to_string().contains("mount its directory"), "{error}");
    assert!(disk.file() == file);

    disk.state().is_mount_point = false;
    assert_entries(&mut disk.open().unwrap(), [0]);
}

#[test]
#[cfg(unix)]
fn only_its_owner_can_read_a_new_store() {
    use std::os::unix::fs::PermissionsExt;
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path().join("store");
    let _store = FileStore::open(&path).unwrap();
    assert_eq!(std::fs::metadata(&path).unwrap().permissions().mode() & 0o777, 0o600);
}
