import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { startEmbeddedServer } from '@millrace/server'
import { expect, onTestFinished, test } from 'vitest'
import { PATIENT } from '../../../../test/rig/patient-settings.ts'
import { registryCall } from '../../../../test/rig/registry-call.ts'
import { callCli } from '../run-cli.ts'

test.for([0, 1])('no restore reuses a schema id, with %i schemas in the backup', async (backedUp) => {
  const folder = mkdtempSync(join(tmpdir(), 'millrace-bucket-'))
  onTestFinished(() => rmSync(folder, { recursive: true, force: true, maxRetries: 3 }))
  const settings = {
    ...PATIENT,
    'remote.storage.url': pathToFileURL(folder).href,
    'remote.backup.interval.ms': 3_600_000,
  }
  const ids: number[] = []
  /** Runs a cluster that registers schemas before and after its backup. Returns the backup's id. */
  const runCluster = async (command: string, before: number): Promise<string> => {
    await using server = await startEmbeddedServer({ schemaRegistry: true, settings })
    const cli = async (args: string): Promise<string> => {
      const { code, stdout, stderr } = await callCli([...args.split(' '), '--bootstrap', server.bootstrap])
      expect(code, stderr).toBe(0)
      return stdout
    }
    const register = async (count: number): Promise<void> => {
      for (let made = 0; made < count; made++) {
        const schema = JSON.stringify({ type: 'fixed', name: 'F', size: ids.length })
        const url = `${server.schemaRegistryUrl}/subjects/s${ids.length}/versions`
        ids.push(((await registryCall(url, {}, { schema })) as { id: number }).id)
      }
    }
    await cli(command)
    await register(before)
    const backupId = (await cli('backup now')).split(' ')[1]!
    await register(2)
    return backupId
  }
  const first = await runCluster('topic create orders --partitions 1', backedUp)
  const second = await runCluster(`cluster restore --backup=${first}`, backedUp)
  await runCluster(`cluster restore --backup=${first}`, 0)
  await runCluster(`cluster restore --backup=${second} --take-over`, 0)
  expect(ids).toEqual([...new Set(ids)].sort((a, b) => a - b))
  expect(ids.at(-1)).toBeLessThan(3_000_010)
})
