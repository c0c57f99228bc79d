/** Lines to paste: into a terminal, or into a program. Pure. */
import { plainText } from '../shared/plain-text.ts'
import type { RecordView } from '../shared/record-view.ts'
import { shellWord } from '../shared/shell-word.ts'

/** An object in one line, as `millrace produce --json` takes it and `consume --output json` prints it. */
export function recordJson({ partition, timestamp, key, value, headers }: RecordView): string {
  const fields = { partition, ...(timestamp < 0 ? {} : { timestamp }), key, value, headers }
  // Escaping does not change the value: JSON allows an escape for any character.
  return plainText(JSON.stringify(fields))
}

export function sendCommand(topic: string, record: RecordView, addresses: readonly string[]): string {
  return `printf '%s\\n' ${shellWord(recordJson(record))} | millrace produce ${shellWord(topic)} --json --bootstrap ${addresses.join(',')}`
}

export interface Recipe {
  readonly client: string
  readonly text: string
}

/** For each client, a snippet that produces and consumes a first record. */
export function recipes(addresses: readonly string[]): readonly Recipe[] {
  const list = addresses.join(',')
  const quoted = addresses.map((address) => `"${address}"`).join(', ')
  return [
    {
      client: 'Command line',
      text: `export MILLRACE_BOOTSTRAP=${list}
millrace topic create greetings --partitions 3
echo hello | millrace produce greetings
millrace consume greetings`,
    },
    {
      client: 'Millrace for TypeScript',
      text: `import { Consumer, Producer } from "millrace"

const bootstrap = "${list}"
await using producer = new Producer({ bootstrap })
await producer.send("greetings", { value: "hello" })

await using consumer = new Consumer({ bootstrap, group: "readers" })
for await (const { value } of consumer.subscribe("greetings")) console.log(\`\${value}\`)`,
    },
    {
      client: 'kafkajs',
      text: `import { Kafka } from "kafkajs"

const kafka = new Kafka({ brokers: [${quoted}] })
const producer = kafka.producer()
await producer.connect()
await producer.send({ topic: "greetings", messages: [{ value: "hello" }] })

const consumer = kafka.consumer({ groupId: "readers" })
await consumer.connect()
await consumer.subscribe({ topic: "greetings", fromBeginning: true })
await consumer.run({ eachMessage: async ({ message }) => console.log(\`\${message.value}\`) })`,
    },
    {
      client: 'kcat',
      text: `echo hello | kcat -b ${list} -P -t greetings
kcat -b ${list} -C -t greetings`,
    },
  ]
}
