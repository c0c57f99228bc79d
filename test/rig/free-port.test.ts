import { execFile } from 'node:child_process'
import { promisify } from 'node:util'
import { expect, it } from 'vitest'

it('gives no port that fetch refuses', async () => {
  const program = `await (await import(${JSON.stringify(import.meta.resolve('./free-port.ts'))})).freePort()`
  const env = { ...process.env, TEST_PORTS: '10080-10103' }
  await expect(
    promisify(execFile)(process.execPath, ['--input-type=module', '-e', program], { env }),
  ).rejects.toThrow('no port from 10080 to 10103 is free')
})
