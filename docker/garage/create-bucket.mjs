// Gives a new Garage its layout, a key and the bucket `millrace`. It leaves alone what an earlier run has made.
import { setTimeout as delay } from 'node:timers/promises'

const { GARAGE_ADMIN, GARAGE_ADMIN_TOKEN, AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY } = process.env
const BUCKET = 'millrace'
const TRIES = 120

async function call(operation, body) {
  const response = await fetch(`${GARAGE_ADMIN}/v2/${operation}`, {
    method: body === undefined ? 'GET' : 'POST',
    headers: { authorization: `Bearer ${GARAGE_ADMIN_TOKEN}` },
    body: JSON.stringify(body),
  })
  if (!response.ok) throw new Error(`${operation}: ${await response.text()}`)
  return response.json()
}

async function statusOnceStarted() {
  for (let tries = 1; ; tries += 1) {
    try {
      return await call('GetClusterStatus')
    } catch (error) {
      if (tries === TRIES) throw error
      await delay(500)
    }
  }
}

const { layoutVersion, nodes } = await statusOnceStarted()
if (layoutVersion === 0) {
  // The capacity is only a weight among nodes, and no limit.
  await call('UpdateClusterLayout', { roles: [{ id: nodes[0].id, zone: 'here', capacity: 1e12, tags: [] }] })
  await call('ApplyClusterLayout', { version: 1 })
}
if (!(await call('ListKeys')).some(({ id }) => id === AWS_ACCESS_KEY_ID))
  await call('ImportKey', { accessKeyId: AWS_ACCESS_KEY_ID, secretAccessKey: AWS_SECRET_ACCESS_KEY })
const bucket =
  (await call('ListBuckets')).find(({ globalAliases }) => globalAliases.includes(BUCKET)) ??
  (await call('CreateBucket', { globalAlias: BUCKET }))
await call('AllowBucketKey', {
  bucketId: bucket.id,
  accessKeyId: AWS_ACCESS_KEY_ID,
  permissions: { read: true, write: true },
})
console.log(`the bucket ${BUCKET} is ready`)
