/** A member of a consumer group as a process of its own: any program that prints each value that it gets on a line. */
import { type ChildProcess, execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { downloadKafka, kafkaJars, SHORT_RUN_JVM } from './java.ts'
import { exclusively } from './shared-folder.ts'
import { findGo, findKafkaPython, findKcat, findTool } from './tool.ts'

export interface GroupClient {
  readonly name: string
  /** If a message arrives while this client shuts down, the client commits its offset but does not print it. */
  readonly dropsInHand?: boolean
  /** Null: it is not installed here. */
  command(bootstrap: string, group: string, topic: string): readonly string[] | null
}

const script = (name: string): string =>
  fileURLToPath(new URL(`../integration/group-members/${name}`, import.meta.url))

export const groupClients: readonly GroupClient[] = [
  {
    name: 'kcat',
    dropsInHand: true,
    command(bootstrap, group, topic) {
      const kcat = findKcat()
      const settings = ['auto.offset.reset=earliest', 'session.timeout.ms=10000', 'heartbeat.interval.ms=500']
      const flags = settings.flatMap((setting) => ['-X', setting])
      // Without -E, kcat exits whenever it has no open connection, even just before it would reconnect.
      return kcat === null ? null : [kcat, '-E', '-b', bootstrap, '-u', '-q', ...flags, '-G', group, topic]
    },
  },
  { name: 'kafkajs', command: (...args) => [process.execPath, script('kafkajs.mjs'), ...args] },
  {
    name: '@platformatic/kafka',
    command: (...args) => [process.execPath, script('platformatic.mjs'), ...args],
  },
  {
    name: 'kafka-python',
    command(...args) {
      const python = findKafkaPython()
      return python === null ? null : [python, script('kafka-python.py'), ...args]
    },
  },
  {
    name: "Java's console consumer",
    command(bootstrap, group, topic) {
      const settings = ['auto.offset.reset=earliest', 'session.timeout.ms=10000', 'heartbeat.interval.ms=500']
      const flags = settings.flatMap((setting) => ['--command-property', setting])
      const where = ['--bootstrap-server', bootstrap, '--group', group, '--topic', topic]
      return kafkaTool('org.apache.kafka.tools.consumer.ConsoleConsumer', [...where, ...flags])
    },
  },
]

/** A command line tool of Apache Kafka itself; null, with a loud line, where it is not installed. */
export function kafkaTool(mainClass: string, args: readonly string[]): string[] | null {
  const java = findTool('java', 'openjdk-17-jre-headless')
  if (java === null) return null
  const jars = kafkaJars()
  if (!existsSync(jars) && findTool('mvn', 'maven') === null) return null
  downloadKafka()
  return [java, '-Xmx256m', ...SHORT_RUN_JVM, '-cp', `${jars}/*`, mainClass, ...args]
}

/** Call it while a file loads. A download blocks the thread, so later it would use up the time of tests and their clients. */
export function prepareKafkaTools(): void {
  kafkaTool('', [])
}

export class GroupMember implements AsyncDisposable {
  readonly #child: ChildProcess
  #output = ''
  #errors = ''
  #isEnding = false

  constructor([program, ...args]: readonly string[]) {
    this.#child = spawn(program!, args, { stdio: ['ignore', 'pipe', 'pipe'] })
    this.#child.stdout!.on('data', (text: Buffer) => (this.#output += text.toString()))
    this.#child.stderr!.on('data', (text: Buffer) => (this.#errors += text.toString()))
  }

  /** What it has got so far, repetitions included. @throws with what it complained about, when it has ended by itself */
  get values(): string[] {
    const { exitCode } = this.#child
    if (!this.#isEnding && exitCode !== null) throw new Error(`a member ended: ${this.#errors}`)
    return this.lines
  }

  /** What it has printed, also if it has ended normally. @throws with what it complained about, when it has failed */
  get lines(): string[] {
    if (!this.#isEnding && this.#child.exitCode) throw new Error(`a program failed: ${this.#errors}`)
    return this.#output.split('\n').slice(0, -1)
  }

  /** What it has written to stderr. */
  get errors(): string {
    return this.#errors
  }

  /** It leaves the group. */
  stop(): Promise<void> {
    return this.#end('SIGTERM')
  }

  /** Its group has to notice. */
  kill(): Promise<void> {
    return this.#end('SIGKILL')
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.kill()
  }

  async #end(signal: NodeJS.Signals): Promise<void> {
    if (this.#child.exitCode !== null || this.#child.signalCode !== null) return
    this.#isEnding = true
    const exit = once(this.#child, 'exit')
    this.#child.kill(signal)
    await exit
  }
}

/** segmentio/kafka-go, compiled at its first use. It commits nothing, so it is not among `groupClients`. */
export const kafkaGo: GroupClient = {
  name: 'kafka-go',
  command(...args) {
    const go = findGo()
    if (go === null) return null
    const program = fileURLToPath(new URL('../../.cache/kafka-go-member', import.meta.url))
    // Optimizing Go's standard library would take far longer than the program runs.
    const build = ['build', '-buildvcs=false', '-gcflags=all=-N -l -dwarf=false', '-o', program, '.']
    exclusively(program, () => execFileSync(go, build, { cwd: script('kafka-go') }))
    return [program, ...args]
  },
}
