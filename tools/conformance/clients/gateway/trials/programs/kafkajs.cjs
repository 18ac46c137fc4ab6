// Runs the commands of `processes.py` with kafkajs.

const readline = require("node:readline");
const { Kafka } = require("kafkajs");

// kafkajs logs to stdout by default, which has the replies.
const kafka = new Kafka({ brokers: [process.argv[2]], logCreator: () => (entry) => console.error(JSON.stringify(entry.log)) });

async function consume(groupId, topic) {
  const consumer = kafka.consumer({ groupId });
  consumer.on(consumer.events.CRASH, ({ payload }) => console.log(`error ${payload.error}`));
  await consumer.connect();
  await consumer.subscribe({ topics: [topic], fromBeginning: true });
  await consumer.run({ eachMessage: async ({ message }) => console.log(`read ${message.value}`) });
}

async function main() {
  const producer = kafka.producer();
  await producer.connect();
  for await (const line of readline.createInterface({ input: process.stdin })) {
    const [command, ...words] = line.split(" ");
    if (command === "produce") {
      const [topic, partition, value] = words;
      await producer.send({ topic, messages: [{ partition: Number(partition), value }] }).then(
        () => console.log(`acked ${value}`),
        (error) => console.log(`failed ${value} ${error}`),
      );
    } else if (command === "subscribe") {
      consume(words[0], words[1]);
    } else if (command === "match") {
      consume(words[0], new RegExp(words[1]));
    } else if (command === "list") {
      const admin = kafka.admin();
      await admin.connect();
      console.log(["done", ...(await admin.listTopics())].join(" "));
      await admin.disconnect();
    } else {
      throw new Error(`unknown command: ${line}`);
    }
  }
  process.exit();
}

main();
