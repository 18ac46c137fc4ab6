//! Bytes after the end of a message, which some clients send and brokers ignore. Lenient decoding
//! returns, copies or skips them. Strict decoding refuses them.

use kafka_codec::api::list_groups::ListGroupsRequest;
use kafka_codec::api::metadata::{MetadataRequest, MetadataRequestTopic};
use kafka_codec::capture::{Capture, heapless};
use kafka_codec::schema::{FieldId, MessageSchema};
use kafka_codec::{
    Chunk, Decoder, Edit, Encoder, Error, ErrorKind, Event, EventKind, Message, Mode, TaggedField,
    TaggedFields, Transcoder, Value, capture,
};

/// Returns bodies with trailing bytes: message, version, bytes, and the position at which the message
/// ends.
fn bodies() -> Vec<(MessageSchema, i16, Vec<u8>, usize)> {
    let topics = [MetadataRequestTopic { name: Some("t"), ..Default::default() }];
    let tags = [TaggedField { tag: 9, data: b"tag" }];
    let mut bodies = vec![
        // librdkafka 2.16 sends this to ask for all topics.
        (MetadataRequest::SCHEMA, 13, vec![0, 0, 0, 0, 1, 0, 0], 4),
        // A message without any bytes.
        (ListGroupsRequest::SCHEMA, 0, vec![7], 0),
    ];
    for (version, unknown_tagged_fields) in [(1, &tags[..0]), (9, &tags[..0]), (12, &tags[..])] {
        let topics = Some((&topics).into());
        let request = MetadataRequest {
            topics,
            unknown_tagged_fields: TaggedFields::Items(unknown_tagged_fields),
            ..Default::default()
        };
        let mut body = vec![0xa5; request.encoded_len(version).unwrap()];
        let end = request.encode(version, &mut body).unwrap();
        body.extend(b"more of it");
        bodies.push((MetadataRequest::SCHEMA, version, body, end));
    }
    bodies
}

#[test]
fn events_give_them_leniently_in_any_pieces() {
    for (message, version, body, end) in bodies() {
        for size in 1..=body.len() {
            for (mode, is_skipped) in
                [(Mode::Lenient, false), (Mode::Lenient, true), (Mode::Strict, false)]
            {
                let len = body.len();
                let mut decoder = Decoder::with_mode(mode, &message, version, len).unwrap();
                let (mut pieces, mut input) = (body.chunks(size), &[][..]);
                let mut trailing = Vec::new();
                let outcome = loop {
                    let event = match decoder.next(&mut input) {
                        Ok(Some(event)) => event,
                        Ok(None) => match pieces.next() {
                            Some(piece) => {
                                input = piece;
                                continue;
                            }
                            None => break decoder.finish(),
                        },
                        Err(error) => break Err(error),
                    };
                    match event.kind {
                        EventKind::Trailing(chunk) => {
                            assert_eq!(chunk.is_first, trailing.is_empty());
                            assert_eq!(event.field(), FieldId::NONE);
                            let span = event.span();
                            assert_eq!(span.end - span.start, chunk.bytes.len());
                            assert_eq!(chunk.left as usize, len - span.end);
                            trailing.push(chunk.bytes.to_vec());
                            if is_skipped {
                                decoder.skip();
                            }
                        }
                        _ => assert!(trailing.is_empty(), "nothing else follows the end"),
                    }
                };
                if mode == Mode::Strict {
                    let kind = ErrorKind::TrailingBytes { remaining: (len - end) as u32 };
                    assert_eq!(outcome, Err(Error::new(kind, end as u32)));
                    assert!(trailing.is_empty());
                } else {
                    assert_eq!(outcome, Ok(()));
                    let expected = if is_skipped { &trailing[0] } else { &body[end..] };
                    assert_eq!(trailing.concat(), expected);
                    assert!(!is_skipped || trailing.len() == 1);
                }
            }
        }
    }
}

#[test]
fn typed_decoding_passes_over_them_leniently() {
    for (message, version, body, end) in bodies() {
        if message.api_key != MetadataRequest::SCHEMA.api_key {
            continue;
        }
        let request = MetadataRequest::decode(version, &body[..end]).unwrap();
        assert_eq!(MetadataRequest::decode_with_mode(Mode::Lenient, version, &body), Ok(request));
        for mode in [Mode::Strict, Mode::Lenient] {
            let prefix = MetadataRequest::decode_prefix(mode, version, &body);
            assert_eq!(prefix, Ok((request, &body[end..])));
        }
        let kind = ErrorKind::TrailingBytes { remaining: (body.len() - end) as u32 };
        assert_eq!(
            MetadataRequest::decode_with_mode(Mode::Strict, version, &body),
            Err(Error::new(kind, end as u32))
        );
        // Other faults are still errors.
        let cut = MetadataRequest::decode(version, &body[..end - 1]).unwrap_err();
        assert_eq!(
            MetadataRequest::decode_with_mode(Mode::Lenient, version, &body[..end - 1]),
            Err(cut)
        );
    }
}

capture! {
    #[derive(Debug, PartialEq)]
    struct Names: MetadataRequest { topics: Option<heapless::Vec<Name, 2>> }
    #[derive(Debug, PartialEq)]
    struct Name: MetadataRequestTopic { name: Option<heapless::String<4>> }
    #[derive(Debug, PartialEq)]
    struct Nothing: ListGroupsRequest {}
}

#[test]
fn capturing_passes_over_them_leniently_in_any_pieces() {
    fn captured<C: Capture<Of: Message<'static>>>(
        mode: Mode,
        version: i16,
        body: &[u8],
        size: usize,
    ) -> Result<C, Error> {
        let mut capturing = C::decoder_with_mode(mode, version, body.len())?;
        let count = body.chunks(size).count();
        for (index, piece) in body.chunks(size).enumerate() {
            let is_last = index + 1 == count;
            capturing.push(piece)?;
            assert_eq!(capturing.is_done(), is_last, "not before all has come");
        }
        capturing.finish()
    }
    for (message, version, body, end) in bodies() {
        let kind = ErrorKind::TrailingBytes { remaining: (body.len() - end) as u32 };
        let error = Error::new(kind, end as u32);
        for size in 1..=body.len() {
            if message.api_key != MetadataRequest::SCHEMA.api_key {
                assert_eq!(captured(Mode::Lenient, version, &body, size), Ok(Nothing {}));
                assert_eq!(captured::<Nothing>(Mode::Strict, version, &body, size), Err(error));
                continue;
            }
            let names = Names::decode(version, &body[..end]).unwrap();
            assert_eq!(captured(Mode::Lenient, version, &body, size), Ok(names));
            assert_eq!(captured::<Names>(Mode::Strict, version, &body, size), Err(error));
        }
    }
}

#[test]
fn copying_keeps_or_drops_them() {
    let is_trailing = |event: &Event<'_, '_>| matches!(event.kind, EventKind::Trailing(_));
    for (message, version, body, end) in bodies() {
        for size in 1..=body.len() {
            let copy = |room: usize, edit: &dyn Fn(&Event<'_, '_>) -> Edit<'static>| {
                let (mut out, len) = (vec![0xa5; room], body.len());
                let mut transcoder =
                    Transcoder::with_mode(Mode::Lenient, &message, version, len, &mut out)?;
                for piece in body.chunks(size) {
                    transcoder.push(piece, edit)?;
                }
                let len = transcoder.finish()?;
                out.truncate(len);
                Ok::<_, Error>(out)
            };
            let at = format!("v{version} in pieces of {size}");
            assert_eq!(copy(200, &|_| Edit::Keep), Ok(body.clone()), "{at}");
            for room in 0..body.len() {
                let error = copy(room, &|_| Edit::Keep).unwrap_err();
                assert_eq!(error.needed(), Some(body.len()), "{at}");
            }
            let drop = |event: &Event<'_, '_>| match event.kind {
                EventKind::Trailing(_) => Edit::Drop,
                _ => Edit::Keep,
            };
            let drop_at_last = |event: &Event<'_, '_>| match event.kind {
                EventKind::Trailing(chunk) if chunk.is_last() => Edit::Drop,
                _ => Edit::Keep,
            };
            assert_eq!(copy(200, &drop), Ok(body[..end].to_vec()), "{at}");
            assert_eq!(copy(200, &drop_at_last), Ok(body[..end].to_vec()), "{at}");
            // Trailing bytes are not a value.
            for wrong in [Edit::Null, Edit::Replace(Value::Bytes(b"x")), Edit::DropElement] {
                let error = copy(200, &|event| if is_trailing(event) { wrong } else { Edit::Keep });
                let kind = error.unwrap_err().kind;
                assert!(matches!(kind, ErrorKind::FieldOrder | ErrorKind::Structure), "{kind:?}");
            }
        }
    }
}

#[test]
fn nothing_but_the_end_follows_them() {
    let trailing = EventKind::Trailing(Chunk { bytes: b"x", is_first: true, left: 0 });
    let kind = |write: fn(&mut Encoder<'_>, &EventKind<'_>) -> Result<(), Error>| {
        let mut buffer = [0xa5; 64];
        let mut encoder = Encoder::new(&MetadataRequest::SCHEMA, 9, &mut buffer).unwrap();
        write(&mut encoder, &trailing).expect_err("a wrong call").kind
    };
    let after = kind(|encoder, trailing| {
        encoder.copy(trailing)?;
        encoder.put(MetadataRequest::allow_auto_topic_creation, true)
    });
    assert_eq!(after, ErrorKind::FieldOrder);
    let inside = kind(|encoder, trailing| {
        encoder.begin_array(MetadataRequest::topics)?;
        encoder.copy(trailing)
    });
    assert_eq!(inside, ErrorKind::Structure);
}

#[test]
fn skipping_the_rest_after_the_end_leaves_them_out() {
    for (message, version, body, _) in bodies() {
        let mut decoder = Decoder::with_mode(Mode::Lenient, &message, version, body.len()).unwrap();
        let mut input = &body[..];
        while let Some(event) = decoder.next(&mut input).unwrap() {
            assert!(!matches!(event.kind, EventKind::Trailing(_)));
            if matches!(event.kind, EventKind::StructEnd(_)) && event.field() == FieldId::NONE {
                decoder.skip();
            }
        }
        assert_eq!(decoder.finish(), Ok(()));
    }
}
