// Runs the steps in the script `test` with kafkajs. Arguments: BROKER TOPIC COMPRESSION.

const assert = require("node:assert/strict");
const { Kafka, CompressionTypes, logLevel } = require("kafkajs");

const COUNT = 1_000;
const [broker, topic, compression] = process.argv.slice(2);
const kafka = new Kafka({ brokers: [broker], logLevel: logLevel.ERROR });
const start = Date.now() - 2 * COUNT;

async function produce(numbers) {
  const producer = kafka.producer({ idempotent: true });
  await producer.connect();
  const messages = numbers.map((n) => ({ value: `record ${n}`, timestamp: String(start + n) }));
  await producer.send({ topic, messages, compression: { none: CompressionTypes.None, gzip: CompressionTypes.GZIP }[compression] });
  await producer.disconnect();
}

async function consume() {
  const consumer = kafka.consumer({ groupId: topic, maxWaitTimeInMs: 100 });
  await consumer.connect();
  await consumer.subscribe({ topics: [topic], fromBeginning: true });
  const read = [];
  await new Promise((resolve, reject) => {
    consumer.on(consumer.events.CRASH, ({ payload }) => reject(payload.error));
    consumer.on(consumer.events.END_BATCH_PROCESS, () => read.length >= COUNT && resolve());
    consumer.run({ eachMessage: async ({ message }) => void read.push(`${message.offset} ${message.value}`) });
  });
  await consumer.disconnect();
  return read;
}

async function main() {
  for (const first of [0, COUNT]) {
    const numbers = Array.from({ length: COUNT }, (_, index) => first + index);
    await produce(numbers);
    assert.deepEqual(await consume(), numbers.map((n) => `${n} record ${n}`));
  }
  const admin = kafka.admin();
  await admin.connect();
  assert.deepEqual(await admin.fetchTopicOffsetsByTimestamp(topic, start + 777), [{ partition: 0, offset: "777" }]);
  await admin.disconnect();
}

main();
