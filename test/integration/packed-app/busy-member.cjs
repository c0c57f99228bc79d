/** Joins a group, blocks its thread for longer than a session, and prints whether the group has kept it. */
exports.busyMember = async function busyMember({ Admin, Consumer }) {
  const [bootstrap, group] = process.argv.slice(2)
  const admin = new Admin({ bootstrap })
  await admin.createTopics([{ name: group }])
  // The session is long enough for the heartbeat thread to start on a busy machine.
  const consumer = new Consumer({ bootstrap, group, sessionTimeoutMs: 20_000, heartbeatIntervalMs: 500 })
  const reader = consumer.subscribe(group)
  await reader.connect()
  const { memberId } = reader.status()
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 25_000)
  const [{ members }] = await admin.describeGroups([group])
  console.log(members[0]?.memberId === memberId ? 'kept' : 'dropped')
  await consumer.close()
  await admin.close()
}
