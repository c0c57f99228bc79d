// Sentry rewrites the function named `sendBatch`, so every send passes it. Nothing here is async, which would cost a promise.
module.exports = (plain) => {
  const sendBatch = (batch) => plain.sendBatch(batch)
  const send = (record) => {
    // The plain method rejects, where this one would throw.
    if (!record) return plain.send(record)
    const { topic, messages, acks, timeout, compression } = record
    return sendBatch({ topicMessages: [{ topic, messages }], acks, timeout, compression })
  }
  return { send, sendBatch }
}
