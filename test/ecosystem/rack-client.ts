/**
 * Installs the programs in rack-clients. Each reads a topic of one partition from its beginning, with a rack, and prints each
 * value on a line until it is killed. kafka-go is missing because it can't set a rack.
 */
import { join } from 'node:path'
import { FROM_SOURCES } from '../rig/from-sources.ts'
import { run } from '../rig/installed-packages.ts'
import { SHORT_RUN_JVM } from '../rig/java.ts'
import { findKcat } from '../rig/tool.ts'
import { CONFLUENT_KAFKA } from './group-client.ts'
import { kafkaClassPath } from './java-program.ts'

export type RackCommand = (bootstrap: string, topic: string, rack: string) => readonly string[]

const PYTHON_PACKAGES = [CONFLUENT_KAFKA, 'aiokafka==0.15.0', 'kafka-python==3.0.13']

const source = (name: string): string => join(import.meta.dirname, 'rack-clients', name)

function program(...command: readonly string[]): RackCommand {
  return (...args) => [...command, ...args]
}

/**
 * @param millrace the path of Millrace's command line
 * @returns the command of each client, by a name that is also valid for a topic
 */
export async function installRackClients(
  folder: string,
  millrace: string,
): Promise<Readonly<Record<string, RackCommand>>> {
  const [kcat, jars] = [findKcat(), kafkaClassPath(['kafka-clients'])]
  if (kcat === null || jars === null) throw new Error('the clients need kcat, a JDK and Maven')
  const build = (name: string, ...args: readonly string[]) =>
    run('go', ['build', '-buildvcs=false', '-o', join(folder, name), ...args], { cwd: source('go') })
  await Promise.all([
    run('javac', ['-cp', jars, '-d', folder, source('RackConsumer.java')]),
    run('python3', [
      '-m',
      'pip',
      'install',
      '--quiet',
      '--no-compile',
      '--target',
      folder,
      ...PYTHON_PACKAGES,
    ]),
    build('franz-go', './franz-go'),
    build('franz-go-1.21', '-modfile', 'franz-go-1.21.mod', './franz-go'),
    build('sarama', './sarama'),
  ])
  const python = ['env', `PYTHONPATH=${folder}`, 'python3', '-u', source('reader.py')]
  const node = [process.execPath, ...FROM_SOURCES, source('reader.mjs')]
  return {
    java: program('java', '-Xmx128m', ...SHORT_RUN_JVM, '-cp', `${folder}:${jars}`, 'RackConsumer'),
    kcat: (bootstrap, topic, rack) => [
      kcat,
      '-CuE',
      '-b',
      bootstrap,
      '-t',
      topic,
      '-X',
      `client.rack=${rack}`,
    ],
    'confluent-kafka': program(...python, 'confluent-kafka'),
    aiokafka: program(...python, 'aiokafka'),
    'kafka-python': program(...python, 'kafka-python'),
    'franz-go': program(join(folder, 'franz-go')),
    'franz-go-1.21': program(join(folder, 'franz-go-1.21')),
    sarama: program(join(folder, 'sarama')),
    platformatic: program(...node, '@platformatic/kafka'),
    kafkajs: program(...node, 'kafkajs'),
    'millrace-kafkajs': program(...node, '@millrace/kafkajs'),
    millrace: (bootstrap, topic, rack) => [
      process.execPath,
      millrace,
      'consume',
      topic,
      '--bootstrap',
      bootstrap,
      '--rack',
      rack,
    ],
  }
}
