name: A message is read or written wrongly
description: Bytes that are refused, accepted, decoded, shown or encoded in the wrong way
body:
  - type: input
    id: message
    attributes:
      label: Message and version
      description: As `kafka-codec apis` names it.
      placeholder: FetchResponse 13
    validations:
      required: true
  - type: textarea
    id: bytes
    attributes:
      label: Bytes
      description: In hex. Say whether they begin with a size or a header. `kafka-codec decode -` prints them without secrets.
      render: text
    validations:
      required: true
  - type: textarea
    id: result
    attributes:
      label: What did you get, and what did you expect?
      description: An error with its offset and field, or a value.
    validations:
      required: true
  - type: input
    id: versions
    attributes:
      label: Versions
      description: Of this crate and of the broker or client at the other end.
      placeholder: kafka-codec 0.4.0, Kafka 4.4.0
    validations:
      required: true
  - type: input
    id: build
    attributes:
      label: Features and target
      placeholder: names, lz4; thumbv7em-none-eabihf
