//! The store in a real file. The tests with a model of the disk are in `src/store/file/tests`.

use super::check_limits;
use super::model::{Client, now};
use core::ops::ControlFlow;
use kafka_edge::{FileStore, Store, StoreError};
use std::fs;
use std::io::{self, ErrorKind};
use std::panic::{RefUnwindSafe, UnwindSafe};
use std::path::{Path, PathBuf};
use tempfile::TempDir;

#[test]
fn entries_and_values_last_across_restarts() {
    for seed in 0..5 {
        let ((_directory, path), mut client) = (place(), Client::new(seed));
        for _ in 0..10 {
            let mut store = FileStore::open(&path).unwrap();
            client.start(&mut store).unwrap();
            client.live(&mut store, 100).unwrap();
        }
    }
}

const _: () = {
    const fn has_auto_traits<T: Send + Sync + Unpin + UnwindSafe + RefUnwindSafe>() {}
    has_auto_traits::<FileStore>();
};

#[test]
fn only_one_store_can_use_a_file() {
    let (_directory, path) = place();
    let mut store = FileStore::open(&path).unwrap();
    push(&mut store, b"entry").unwrap();
    for error in [FileStore::open(&path).unwrap_err(), FileStore::erase(&path).unwrap_err()] {
        assert_eq!(error.kind(), ErrorKind::ResourceBusy);
        assert!(error.to_string().starts_with(path.to_str().unwrap()), "{error}");
    }
    drop(store);
    assert_eq!(contents(&mut FileStore::open(&path).unwrap()).0, [b"entry"]);
}

#[test]
fn limits() {
    let (_directory, path) = place();
    check_limits(&mut FileStore::open(&path).unwrap());
}

#[test]
fn a_file_can_be_created_twice_at_once() {
    for _ in 0..200 {
        let (_directory, path) = place();
        let create = || {
            let mut store = loop {
                match FileStore::open(&path) {
                    Err(error) if error.kind() == ErrorKind::ResourceBusy => {}
                    store => break store.unwrap(),
                }
            };
            push(&mut store, b"entry").unwrap();
        };
        std::thread::scope(|scope| {
            scope.spawn(create);
            scope.spawn(create);
        });
        assert_eq!(contents(&mut FileStore::open(&path).unwrap()).0.len(), 2);
    }
}

/// A child has all open files of its parent until it runs its own program.
#[cfg(unix)]
#[test]
fn a_store_can_be_opened_again_while_a_process_starts() {
    let (_directory, path) = place();
    std::thread::scope(|scope| {
        let start = || (0..200).all(|_| std::process::Command::new("true").status().is_ok());
        let starts = scope.spawn(start);
        while !starts.is_finished() {
            FileStore::open(&path).unwrap();
        }
    });
}

const FORMAT_1: &[u8] = include_bytes!("../../released/images/7a18099/file/half-delivered.bin");

#[test]
fn migration_leaves_one_file_that_earlier_releases_refuse() {
    let (directory, path) = place();
    fs::write(&path, FORMAT_1).unwrap();
    fs::write(path.with_extension("new"), [0; 64 << 10]).unwrap();
    assert!(!contents(&mut FileStore::open(&path).unwrap()).0.is_empty());
    assert_eq!(directory.path().read_dir().unwrap().count(), 1);
    assert_eq!((&fs::read(&path).unwrap()[..8], size(&path)), (&b"kafkaedB"[..], 64 << 10));
}

#[test]
fn a_file_of_zeros_opens_as_a_new_store() {
    for len in [1, 8, 100, 4_096, 10_000, 64 << 10, (3 << 20) + 1] {
        let (_directory, path) = place();
        fs::File::create(&path).unwrap().set_len(len).unwrap();
        push(&mut FileStore::open(&path).unwrap(), b"entry").unwrap();
        assert_eq!(contents(&mut FileStore::open(&path).unwrap()).0, [b"entry"]);
    }
}

/// Like a bind mount, a hard link keeps referring to a file that a rename has replaced.
#[test]
fn a_new_store_stays_in_its_file_and_needs_no_other() {
    let ((_directory, path), (_other, link)) = (place(), place());
    fs::write(&path, []).unwrap();
    fs::hard_link(&path, &link).unwrap();
    fs::create_dir(path.with_extension("new")).unwrap();
    push(&mut FileStore::open(&path).unwrap(), b"entry").unwrap();
    assert_eq!(contents(&mut FileStore::open(&link).unwrap()).0, [b"entry"]);
}

#[test]
fn a_migration_that_cannot_create_its_second_file_names_it() {
    let (_directory, path) = place();
    fs::write(&path, FORMAT_1).unwrap();
    fs::create_dir(path.with_extension("new")).unwrap();
    let error = FileStore::open(&path).unwrap_err().to_string();
    assert!(error.contains("earlier format") && error.contains("state.new"), "{error}");
    assert!(fs::read(&path).unwrap() == FORMAT_1);
}

#[test]
fn newer_and_foreign_files_are_kept_until_erased() {
    let (directory, path) = place();
    FileStore::erase(&path).unwrap();
    assert!(!path.exists());
    push(&mut FileStore::open(&path).unwrap(), b"entry").unwrap();
    let format_2 = fs::read(&path).unwrap();
    for (bytes, cause) in [
        (b"a".to_vec(), "not a store"),
        (b"a line\nand another line\n".repeat(500), "not a store"),
        (b"kafka".to_vec(), "not a store"),
        ([vec![0; 3 << 20], vec![1]].concat(), "not a store"),
        (vec![0xff; 10_000], "not a store"),
        ([b"kafkaed2", &FORMAT_1[8..]].concat(), "newer format"),
        ([b"kafkaed3", &format_2[8..]].concat(), "newer format"),
        (format_2[..50].to_vec(), "both headers"),
    ] {
        fs::write(&path, &bytes).unwrap();
        let error = FileStore::open(&path).unwrap_err();
        assert_eq!(error.kind(), ErrorKind::InvalidData);
        assert!(error.to_string().contains(cause), "{error}");
        assert!(fs::read(&path).unwrap() == bytes);
        assert_eq!(directory.path().read_dir().unwrap().count(), 1);
        FileStore::erase(&path).unwrap();
        assert_eq!(contents(&mut FileStore::open(&path).unwrap()), (vec![], vec![]));
    }
}

fn push(store: &mut FileStore, entry: &[u8]) -> Result<(), StoreError<io::Error>> {
    now(store.push_numbered(0, |buffer| {
        buffer[..entry.len()].copy_from_slice(entry);
        entry.len()
    }))
}

/// Returns the entries, and the value of key 1.
fn contents(store: &mut FileStore) -> (Vec<Vec<u8>>, Vec<u8>) {
    let mut entries = Vec::new();
    let read = store.read_from(0, |entry| {
        entries.push(entry.to_vec());
        ControlFlow::Continue(())
    });
    now(read).unwrap();
    let mut value = vec![0; 100];
    let size = now(store.load_value(1, &mut value)).unwrap();
    value.truncate(size);
    (entries, value)
}

/// Returns a path in memory if possible, where syncing takes no time.
pub(crate) fn place() -> (TempDir, PathBuf) {
    let directory = tempfile::tempdir_in("/dev/shm").or_else(|_| tempfile::tempdir()).unwrap();
    let path = directory.path().join("state");
    (directory, path)
}

pub(crate) fn size(path: &Path) -> usize {
    fs::metadata(path).unwrap().len() as usize
}
