import { Consumer, json, MillraceError, Producer, startCluster, string, topic } from 'millrace'

interface Flight {
  to: string
  delay: number
}

await using cluster = await startCluster({ controllers: 1, brokers: 1 })
const { bootstrap } = cluster
const flights = topic('flights', { key: string(), value: json<Flight>() })

await using producer = new Producer({ bootstrap, compression: 'lz4' })
const { offset } = await producer.send(flights, { key: 'SFO', value: { to: 'BOS', delay: 12 } })
const refusal: unknown = await producer.send('flights', { value: '', partition: 99 }).catch((error) => error)

await using consumer = new Consumer({ bootstrap })
for await (const { key, value } of consumer.read(flights, { from: 'earliest', until: 'end' }))
  console.log(key, value.to, value.delay + 1, offset, refusal instanceof MillraceError && refusal.code)
