/** Starts Redis for the benchmarks that compare with BullMQ. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { freePort } from '../rig/free-port.ts'

/** @param settings further arguments. Without them, Redis stores nothing on disk. */
export async function startRedis(settings: readonly string[] = []) {
  const port = await freePort()
  const child = spawn('redis-server', [
    '--bind',
    '127.0.0.1',
    '--port',
    String(port),
    '--save',
    '',
    ...settings,
  ])
  await once(child, 'spawn').catch((cause) => {
    throw new Error('BullMQ needs redis-server on the PATH: apt-get install redis-server', { cause })
  })
  for await (const text of child.stdout.iterator({ destroyOnReturn: false }))
    if (String(text).includes('Ready to accept connections'))
      return { port, pid: child.pid, stop: () => child.kill() }
  throw new Error('redis-server has ended at its start')
}
