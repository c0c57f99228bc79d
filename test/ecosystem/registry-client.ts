/** Installs and runs the programs in registry-clients, which use other people's clients for a schema registry. */
import { cpSync } from 'node:fs'
import { join } from 'node:path'
import { install, run } from '../rig/installed-packages.ts'

/** A value, with the schema of registry-clients/shop that it has. */
export interface Sample {
  readonly format: 'AVRO' | 'JSON' | 'PROTOBUF'
  /** For Protobuf, the message's full name. */
  readonly name: string
  /** Missing for Avro: each program has that order in its own types. */
  readonly json?: object
}

/** A record's value and its header `__value_schema_id`, in hex. */
interface HexRecord {
  readonly value: string
  readonly header: string | null
}

/** The client writes the sample, unless a record is given. Then a new client reads the record, and compares it with the sample. */
export interface Task extends Sample {
  readonly topic: string
  readonly idIn: 'prefix' | 'header'
  readonly record?: HexRecord
}

export interface Outcome {
  readonly record?: HexRecord
  readonly error?: string
}

const NPM = [
  '@confluentinc/schemaregistry@1.10.1',
  '@kafkajs/confluent-schema-registry@4.1.0',
  '@bufbuild/protobuf@2.17.0',
  'avsc@5.7.9',
]
const COMMANDS = {
  'confluent-kafka': ['python3', 'confluent.py'],
  '@confluentinc/schemaregistry': [process.execPath, 'confluent.cjs'],
  '@kafkajs/confluent-schema-registry': [process.execPath, 'kafkajs.cjs'],
} as const
export type Client = keyof typeof COMMANDS

const inFolder = (cwd: string) => ({ cwd, env: { ...process.env, PYTHONPATH: join(cwd, 'python') } })

/** Also has protoc write the descriptors, to shop.binpb. */
export async function installClients(folder: string): Promise<void> {
  cpSync(join(import.meta.dirname, 'registry-clients'), folder, { recursive: true })
  const python = (line: string): Promise<unknown> => run('python3', line.split(' '), inFolder(folder))
  await Promise.all([
    install(folder, 'pnpm', [...NPM, '--prefer-offline', '--ignore-scripts']),
    python('-m pip install --quiet --no-deps --no-compile --target python -r requirements.txt'),
    run('go', ['build', '-buildvcs=false', '-o', 'life', '.'], { cwd: join(folder, 'franz-go') }),
  ])
  await python('-m grpc_tools.protoc -I. --include_imports -oshop.binpb shop/order.proto shop/tax.proto')
}

/** @returns the outcomes by topic */
export async function doTasks(
  folder: string,
  client: Client,
  url: string,
  tasks: readonly Task[],
): Promise<Map<string, Outcome>> {
  const [command, program] = COMMANDS[client]
  const { stdout } = await run(command, [program, url, JSON.stringify(tasks)], inFolder(folder))
  return new Map((JSON.parse(stdout) as Outcome[]).map((outcome, index) => [tasks[index]!.topic, outcome]))
}
