// Datadog and OpenTelemetry wrap this export, and take `cluster` from its argument.
const createMessageProducer = require('./messageProducer.js')

function hookTransaction(transaction) {
  const plain = { ...transaction }
  const hooked = createMessageProducer(plain)
  // As in kafkajs, a transaction that has ended refuses a send before a tracer sees it.
  const current = () => (plain.isActive() ? hooked : plain)
  return Object.assign(transaction, {
    send: (record) => current().send(record),
    sendBatch: (batch) => current().sendBatch(batch),
  })
}

module.exports = ({ producer }) => {
  const plain = { ...producer }
  const transaction = async () => hookTransaction(await plain.transaction())
  return Object.assign(producer, createMessageProducer(plain), { transaction })
}
