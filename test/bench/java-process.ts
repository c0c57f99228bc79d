/** A load in Java that reads one command a line, and responds with a line of JSON. It serves a whole benchmark, so it warms up once. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { createInterface } from 'node:readline'
import { downloadKafka, kafkaJars, type KafkaVersion } from '../rig/java.ts'

export class JavaProcess implements AsyncDisposable {
  readonly #child
  readonly #answers: AsyncIterator<string>

  /** @param version of Kafka's client */
  constructor(source: string, version: KafkaVersion, heapMb: number) {
    downloadKafka(version)
    const options = [`-Xmx${heapMb}m`, '-XX:+UseSerialGC', '-cp', `${kafkaJars(version)}/*`]
    this.#child = spawn('java', [...options, source], { stdio: ['pipe', 'pipe', 'inherit'] })
    this.#answers = createInterface(this.#child.stdout)[Symbol.asyncIterator]()
  }

  ask<T>(words: readonly (string | number)[]): Promise<T> {
    this.#child.stdin.write(`${words.join(' ')}\n`)
    return this.nextResponse()
  }

  /** For a command that responds with several lines. */
  async nextResponse<T>(): Promise<T> {
    const answer = await this.#answers.next()
    if (answer.done === true) throw new Error('the Java client ended')
    if (!/^[[{]/.test(answer.value)) throw new Error(`the Java client says: ${answer.value}`)
    return JSON.parse(answer.value) as T
  }

  async [Symbol.asyncDispose](): Promise<void> {
    if (this.#child.exitCode !== null || this.#child.signalCode !== null) return
    this.#child.kill('SIGKILL')
    await once(this.#child, 'exit')
  }
}
