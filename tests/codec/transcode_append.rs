//! A transcoder adds elements to a message.
#![cfg(feature = "std")]

use kafka_codec::api::metadata::{
    MetadataResponse, MetadataResponsePartition, MetadataResponseTopic,
};
use kafka_codec::{Array, Edit, Error, ErrorKind, EventKind, Message, Transcoder, encode_to_vec};

/// Returns a response whose topics have these names, and one partition with this ISR.
fn response(version: i16, names: &[String], isr: &[i32]) -> Vec<u8> {
    let partitions = [MetadataResponsePartition { isr_nodes: isr.into(), ..Default::default() }];
    let topic = |name| MetadataResponseTopic {
        name: Some(name),
        partitions: (&partitions).into(),
        ..Default::default()
    };
    let topics: Vec<_> = names.iter().map(String::as_str).map(topic).collect();
    MetadataResponse { topics: Array::from(&topics), ..Default::default() }
        .encode_to_vec(version)
        .unwrap()
}

#[test]
fn appended_elements_are_counted() {
    // The compact count of 127 elements takes a second byte.
    for (version, count) in
        [8, 12].into_iter().flat_map(|version| [0, 1, 125, 126, 127].map(|count| (version, count)))
    {
        let names: Vec<_> = (0..count + 2).map(|index| format!("topic {index}")).collect();
        let body = response(version, &names[..count], &[1]);
        let expected = response(version, &names[count.min(1)..], &[1, 2]);
        for size in [1, 5, body.len()] {
            let copy = encode_to_vec(|buffer| {
                let mut transcoder =
                    Transcoder::new(&MetadataResponse::SCHEMA, version, body.len(), buffer)?;
                for chunk in body.chunks(size) {
                    transcoder.push_with(chunk, |event, copy| {
                        match event.kind {
                            EventKind::Struct(MetadataResponse::topics)
                                if event.index() == Some(0) =>
                            {
                                return Ok(Edit::Drop);
                            }
                            EventKind::ArrayEnd(field)
                                if field == MetadataResponsePartition::isr_nodes =>
                            {
                                copy.put(MetadataResponsePartition::isr_nodes, 2)?;
                            }
                            EventKind::ArrayEnd(field) if field == MetadataResponse::topics => {
                                for name in &names[count..] {
                                    copy.begin_struct(field)?;
                                    copy.put(MetadataResponseTopic::name, name)?;
                                    copy.each(
                                        MetadataResponseTopic::partitions,
                                        [[1, 2]],
                                        |copy, isr| {
                                            copy.put_all(MetadataResponsePartition::isr_nodes, isr)
                                        },
                                    )?;
                                    copy.end_struct()?;
                                }
                            }
                            _ => {}
                        }
                        Ok(Edit::Keep)
                    })?;
                }
                transcoder.finish()
            });
            assert_eq!(
                copy.as_ref(),
                Ok(&expected),
                "version {version}, {count} topics, chunks of {size}"
            );
        }
    }
}

#[test]
fn a_copy_cannot_be_finished_after_an_error_of_the_edit() {
    let (body, mut buffer) = (response(12, &[], &[]), [0xa5; 64]);
    let mut transcoder =
        Transcoder::new(&MetadataResponse::SCHEMA, 12, body.len(), &mut buffer).unwrap();
    let error =
        transcoder.push_with(&body, |_, _| Err(Error::new(ErrorKind::InvalidUtf8, 0))).unwrap_err();
    assert_eq!(error.kind, ErrorKind::InvalidUtf8);
    assert_eq!(transcoder.push(&body, |_| Edit::Keep), Err(error));
    assert_eq!(transcoder.finish(), Err(error));
}
