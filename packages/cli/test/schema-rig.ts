/** A broker with a registry, a folder for schema files, and the command line for both. */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { startEmbeddedServer } from '@millrace/server'
import { afterAll, expect } from 'vitest'
import { callCli, wordsOf } from './run-cli.ts'

export async function schemaRig() {
  const server = await startEmbeddedServer({
    settings: { 'schema.registry.listeners': 'HTTP://127.0.0.1:0' },
  })
  const folder = mkdtempSync(join(tmpdir(), 'millrace-schemas-'))
  afterAll(async () => {
    await server.close()
    rmSync(folder, { recursive: true })
  })
  const cli = (line: string) => callCli([...wordsOf(line), '--bootstrap', server.bootstrap])
  const succeeds = async (line: string): Promise<string> => {
    const { code, stdout, stderr } = await cli(line)
    expect(code, `${line}\n${stderr}`).toBe(0)
    return stdout
  }
  const fails = async (wanted: number, line: string): Promise<string> => {
    const { code, stderr } = await cli(line)
    expect(code, `${line}\n${stderr}`).toBe(wanted)
    return stderr
  }
  const file = (name: string, text: string | Buffer): string => {
    const path = join(folder, name)
    mkdirSync(dirname(path), { recursive: true })
    writeFileSync(path, text)
    return path
  }
  return { bootstrap: server.bootstrap, url: server.schemaRegistryUrl!, folder, cli, succeeds, fails, file }
}

export function avroRecord(name: string, fields: Record<string, string>): string {
  const list = Object.entries(fields).map(([field, type]) => ({ name: field, type }))
  return JSON.stringify({ type: 'record', namespace: 'shop', name, fields: list }, null, 2)
}
