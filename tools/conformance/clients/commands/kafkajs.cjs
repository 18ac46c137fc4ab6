// Writes each command as one batch with kafkajs. The script `record` describes the arguments.

const { readFileSync } = require("node:fs");
const { Kafka, CompressionCodecs, CompressionTypes, Partitioners, logLevel } = require("kafkajs");

// kafkajs itself has only gzip. Its manual names these plug-ins.
CompressionCodecs[CompressionTypes.Snappy] = require("kafkajs-snappy");
CompressionCodecs[CompressionTypes.LZ4] = new (require("kafkajs-lz4"))().codec;
CompressionCodecs[CompressionTypes.ZSTD] = require("@kafkajs/zstd")();

async function main(broker, topic, codec) {
  const { None, GZIP, Snappy, LZ4, ZSTD } = CompressionTypes;
  const compression = { none: None, gzip: GZIP, snappy: Snappy, lz4: LZ4, zstd: ZSTD }[codec];
  const kafka = new Kafka({ brokers: [broker], logLevel: logLevel.NOTHING });
  const producer = kafka.producer({ createPartitioner: Partitioners.DefaultPartitioner });
  await producer.connect();
  for (const line of readFileSync(0, "utf8").trimEnd().split("\n")) {
    const [key, value, ...header] = line.split("\t");
    const headers = Object.fromEntries(header.length ? [header] : []);
    await producer.send({ topic, compression, messages: [{ key, value, headers }] });
  }
  await producer.disconnect();
}

main(...process.argv.slice(2));
