/** Sends a record with each codec to a cluster in this process. Returns what comes back, and the code of a refusal. */
exports.roundTrip = async function roundTrip({
  COMPRESSIONS,
  Consumer,
  MillraceError,
  Producer,
  startCluster,
}) {
  const cluster = await startCluster({ controllers: 1, brokers: 1 })
  const { bootstrap } = cluster
  const found = []
  for (const compression of COMPRESSIONS) {
    const producer = new Producer({ bootstrap, compression })
    await producer.send('flights', { value: compression.repeat(100), partition: 0 })
    await producer.close()
  }
  const consumer = new Consumer({ bootstrap })
  for await (const { value } of consumer.read('flights', { from: 'earliest', until: 'end' }))
    found.push(value.toString().slice(0, value.length / 100))
  try {
    for await (const _ of consumer.read('flights', { from: { offset: 99 }, partitions: [0] }));
  } catch (error) {
    found.push(error instanceof MillraceError && error.code)
  }
  await consumer.close()
  await cluster.close()
  return found.join(' ')
}
