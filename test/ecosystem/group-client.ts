/**
 * Installs the programs in group-clients. Each is a member of a group, with a client that has Kafka 4's group protocol.
 *
 * Their arguments are the bootstrap, the group, `classic` or `consumer`, a topic or a pattern that begins with `^`, and an
 * instance id or an empty string. They print each value on a line, and `heartbeat` for each heartbeat. They commit twice a
 * second, leave on SIGTERM, and exit at the first error that the client reports.
 */
import { join } from 'node:path'
import { run } from '../rig/installed-packages.ts'
import { SHORT_RUN_JVM } from '../rig/java.ts'
import { kafkaClassPath } from './java-program.ts'

export const CLIENTS = ['Java', 'librdkafka', 'franz-go', 'platformatic'] as const
export type Client = (typeof CLIENTS)[number]
export type Commands = Readonly<Record<Client, readonly string[]>>

/** It contains librdkafka. */
export const CONFLUENT_KAFKA = 'confluent-kafka==2.16.2'

export const source = (name: string): string => join(import.meta.dirname, 'group-clients', name)

/** @returns the command that runs a Python program with librdkafka */
export async function installConfluentKafka(folder: string): Promise<string[]> {
  const python = join(folder, 'python')
  await run('python3', [
    '-m',
    'pip',
    'install',
    '--quiet',
    '--no-compile',
    '--target',
    python,
    CONFLUENT_KAFKA,
  ])
  return ['env', `PYTHONPATH=${python}`, 'python3', '-u']
}

export async function installClients(folder: string): Promise<Commands> {
  const jars = kafkaClassPath(['kafka-clients'])
  if (jars === null) throw new Error("Kafka's Java client needs a JDK and Maven")
  const franzGo = join(folder, 'franz-go')
  const [python] = await Promise.all([
    installConfluentKafka(folder),
    run('javac', ['-cp', jars, '-d', folder, source('Member.java')]),
    run('go', ['build', '-buildvcs=false', '-o', franzGo, '.'], { cwd: source('franz-go') }),
  ])
  return {
    Java: ['java', '-Xmx128m', ...SHORT_RUN_JVM, '-cp', `${folder}:${jars}`, 'Member'],
    librdkafka: [...python, source('member.py')],
    'franz-go': [franzGo],
    platformatic: [process.execPath, source('platformatic.mjs')],
  }
}
