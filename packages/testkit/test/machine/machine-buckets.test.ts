import { mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import type { ObjectStore } from '@millrace/base'
import { silentLog } from '@millrace/base/node'
import { expect, test, vi } from 'vitest'
import { Machine } from '../../src/machine/machine.ts'

test("a killed process hears no more of its bucket, and the next one finds the bucket's objects", async () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'millrace-machine-'))
  const machine = new Machine('node', silentLog)
  const url = pathToFileURL(folder.path).href
  const boot = (): ObjectStore =>
    machine.boot().openObjectStore!({
      url,
      endpoint: null,
      region: 'any',
      isPathStyle: null,
      credentials: 'environment',
    })
  const first = boot()
  await first.put('kept', [])
  const onSettled = vi.fn<() => void>()
  first.get('kept').then(onSettled, onSettled)
  await machine.kill()
  expect(await boot().list('', '')).toEqual(['kept'])
  expect(onSettled).not.toHaveBeenCalled()
})
