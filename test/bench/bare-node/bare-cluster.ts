/** The lower bound for a paced load: what Node itself costs. Three servers (server.ts), with their producer and reader. */
import { type ChildProcess, fork } from 'node:child_process'
import { once } from 'node:events'
import { connect, type Socket } from 'node:net'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { ageMs, pace, type PacedLoad, type PacedResult, pacedResultOf } from '../paced-load.ts'
import { Kind, Link, type OnFrame } from './link.ts'

const SERVERS = 3
const LINGER_MS = 5

export class BareCluster implements AsyncDisposable {
  readonly pids: readonly number[]
  readonly #servers: readonly ChildProcess[]
  readonly #sockets: Socket[] = []
  /** For each server: the producer's connection, and the records of each request in flight. */
  readonly #producers: readonly { readonly link: Link; readonly inFlight: Buffer[][] }[]
  #recordBytes = 0
  #readMs: number[] = []
  #acknowledgedMs: number[] = []

  private constructor(servers: readonly ChildProcess[], ports: readonly number[]) {
    this.#servers = servers
    this.pids = servers.map(({ pid }) => pid!)
    this.#producers = ports.map((port) => {
      const inFlight: Buffer[][] = []
      const link = this.#connect(port, () => this.#acknowledgedMs.push(...inFlight.shift()!.map(ageMs)))
      return { link, inFlight }
    })
    for (const port of ports) {
      const reader = this.#connect(port, (link, _kind, _number, records) => {
        for (let at = 0; at < records.length; at += this.#recordBytes)
          this.#readMs.push(ageMs(records.subarray(at)))
        link.queue(Kind.fetch).send()
      })
      reader.queue(Kind.fetch).send()
    }
  }

  static async start(): Promise<BareCluster> {
    const servers = Array.from({ length: SERVERS }, () => fork(join(import.meta.dirname, 'server.ts')))
    const responses = () => Promise.all(servers.map((server) => once(server, 'message')))
    const ports = (await responses()).map(([port]) => port as number)
    for (const [index, server] of servers.entries()) server.send(ports.toSpliced(index, 1))
    await responses()
    return new BareCluster(servers, ports)
  }

  /** Like librdkafka, it sends one request for each partition's batch, after the linger. */
  async paced(load: PacedLoad): Promise<PacedResult> {
    this.#recordBytes = load.bytes
    this.#readMs = []
    this.#acknowledgedMs = []
    const lingering = new Map<number, Buffer[]>()
    await pace(load, (value, partition) => {
      if (lingering.get(partition)?.push(value) !== undefined) return
      const batch = [value]
      lingering.set(partition, batch)
      setTimeout(() => {
        lingering.delete(partition)
        const { link, inFlight } = this.#producers[partition % SERVERS]!
        inFlight.push(batch)
        link.queue(Kind.produce, partition, Buffer.concat(batch)).send()
      }, LINGER_MS)
    })
    while (Math.min(this.#readMs.length, this.#acknowledgedMs.length) < load.records) {
      if (!this.#servers.every(({ connected }) => connected)) throw new Error('a bare server ended')
      await delay(LINGER_MS)
    }
    return pacedResultOf(this.#readMs, this.#acknowledgedMs)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const socket of this.#sockets) socket.destroy()
    const running = this.#servers.filter((server) => server.kill('SIGKILL'))
    await Promise.all(running.map((server) => once(server, 'exit')))
  }

  #connect(port: number, onFrame: OnFrame): Link {
    const socket = connect(port, '127.0.0.1')
    this.#sockets.push(socket)
    return new Link(socket, onFrame)
  }
}
