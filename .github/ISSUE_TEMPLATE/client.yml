name: The client for devices does something wrong
description: kafka-edge loses, repeats or delays records, or does not connect
body:
  - type: textarea
    id: problem
    attributes:
      label: What happened, and what did you expect?
    validations:
      required: true
  - type: textarea
    id: report
    attributes:
      label: Report
      description: What `Kafka::report` returned. It has the reason why the client cannot work.
      render: text
    validations:
      required: true
  - type: textarea
    id: bytes
    attributes:
      label: Traffic
      description: If you have a capture, the output of `kafka-codec pcap`, or the bytes in hex.
      render: text
  - type: input
    id: versions
    attributes:
      label: Versions
      description: Of kafka-edge and the brokers.
      placeholder: kafka-edge 0.4.0, Kafka 4.4.0
    validations:
      required: true
  - type: input
    id: build
    attributes:
      label: Driver, store, features and target
      placeholder: Runner::run, FlashStore; tls; thumbv7em-none-eabihf
