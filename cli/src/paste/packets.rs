//! The packets that `tcpdump -X` and `tshark -x` print.

use super::dump;
use crate::traffic;

/// Returns the messages in packets as `tcpdump -X` or `tshark -x` print them, or `None` if the text contains no such packets.
///
/// The lines between the packets and the headers of IP and TCP are left out. A message can take several packets.
pub(super) fn packets(text: &str) -> Option<Vec<Vec<u8>>> {
    let mut packets: Vec<String> = Vec::new();
    let mut is_copy = false;
    for row in text.lines().map(str::trim) {
        // After a frame, tshark prints what it has reassembled or decompressed.
        if row.is_empty() || row.ends_with(" bytes):") {
            is_copy = !row.is_empty() && !row.starts_with("Frame ");
        }
        let has_offset = row.split_once("  ").is_some_and(|(offset, _)| {
            offset.len() >= 4 && offset.bytes().all(|digit| digit.is_ascii_hexdigit())
        });
        if is_copy || !has_offset && !row.starts_with("0x") {
            continue;
        }
        if row.starts_with("0x0000:") || row.starts_with("0000  ") {
            packets.push(String::new());
        }
        let packet = packets.last_mut()?;
        packet.push_str(row);
        packet.push('\n');
    }
    let mut messages: Vec<Vec<u8>> = Vec::new();
    for packet in &packets {
        let bytes = dump(packet)?;
        // Some people copy only the data.
        let data = traffic::without_proxy_header(traffic::data(&bytes).unwrap_or(&bytes));
        match messages.last_mut().filter(|message| goes_on(message)) {
            Some(message) => message.extend(data),
            None if data.is_empty() => {}
            None => messages.push(data.to_vec()),
        }
    }
    (!messages.is_empty()).then_some(messages)
}

/// Returns `true` if a message is incomplete according to the size at its start.
fn goes_on(message: &[u8]) -> bool {
    const LONGEST: usize = 1 << 28;
    let size = message.split_first_chunk().map(|(size, rest)| (u32::from_be_bytes(*size), rest));
    size.is_some_and(|(size, rest)| (rest.len() + 1..LONGEST).contains(&(size as usize)))
}

#[cfg(test)]
mod tests {
    use super::*;

    const REQUEST: &str = "\
20:16:22.460985 IP localhost.41546 > localhost.31912: Flags [P.], seq 37:104, ack 3417302267, win 64, length 67
\t0x0000:  4500 0077 fbb4 4000 4006 40ca 7f00 0001  E..w..@.@.@.....
\t0x0010:  7f00 0001 a24a 7ca8 e1c1 dcb8 cbaf e4fb  .....J|.........
\t0x0020:  8018 0040 fe6b 0000 0101 080a 51f6 6692  ...@.k......Q.f.
\t0x0030:  881d a9a5 0000 003f 0012 0003 0000 0001  .......?........
\t0x0040:  0006 6669 6c6c 6572 0017 636f 6e66 6c75  ..filler..conflu
\t0x0050:  656e 742d 6b61 666b 612d 7079 7468 6f6e  ent-kafka-python
\t0x0060:  1632 2e31 362e 322d 7264 6b61 666b 612d  .2.16.2-rdkafka-
\t0x0070:  322e 3136 2e30 00                        2.16.0.
";
    const ACK: &str = "\
20:16:22.461 IP localhost.31912 > localhost.41546: Flags [.], ack 104, win 64, length 0
\t0x0000:  4500 0034 fbb5 4000 4006 410c 7f00 0001  E..4..@.@.A.....
\t0x0010:  7f00 0001 7ca8 a24a cbaf e4fb e1c1 dcfb  ....|..J........
\t0x0020:  8010 0040 fe28 0000 0101 080a 51f6 6692  ...@.(......Q.f.
\t0x0030:  881d a9a5                                ....
";

    #[test]
    fn headers_and_empty_packets_are_left_out() {
        let messages = packets(&[REQUEST, ACK, REQUEST].concat()).expect("messages");
        assert_eq!(messages.len(), 2);
        assert_eq!((messages[0].len(), &messages[0][..8]), (67, &b"\0\0\0\x3f\0\x12\0\x03"[..]));
        assert_eq!(packets(ACK), None);
    }

    #[test]
    fn a_proxy_header_is_left_out() {
        let header = "0x0000: 0d0a 0d0a 000d 0a51 5549 540a 2000 0000\n";
        assert_eq!(packets(&[header, REQUEST].concat()), packets(REQUEST));
    }

    #[test]
    fn frames_of_tshark_are_read() {
        let packet = dump(REQUEST.split_once('\n').expect("a heading").1).expect("bytes");
        let frame = [&[2; 12][..], &[8, 0], &packet].concat();
        let row = |(index, bytes): (usize, &[u8])| {
            let digits: Vec<String> = bytes.iter().map(|byte| format!("{byte:02x}")).collect();
            format!("{:04x}  {}   ..\n", index * 16, digits.join(" "))
        };
        let rows: String = frame.chunks(16).enumerate().map(row).collect();
        let text =
            format!("Frame (133 bytes):\n{rows}Reassembled TCP (1 bytes):\n0000  00   .\n\n{rows}");
        assert_eq!(packets(&text), packets(&REQUEST.repeat(2)));
    }

    #[test]
    fn messages_can_take_several_packets() {
        let split = "0x0000: 0000 0003 0102\nme > you\n0x0000: 03\n0x0000: 0000 0001 09";
        assert_eq!(packets(split), Some(vec![vec![0, 0, 0, 3, 1, 2, 3], vec![0, 0, 0, 1, 9]]));
    }
}
