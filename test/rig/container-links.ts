/** Cuts and slows the links of containers, each inside its own network namespace. A container is named by the pid of a process in it. */
import { execFile } from 'node:child_process'
import { readlinkSync } from 'node:fs'
import { promisify } from 'node:util'

const run = promisify(execFile)

const SLOW_LINK = ['rate', '2mbit', 'burst', '16kb', 'latency', '400ms']

export class ContainerLinks {
  /** Network namespaces by pid. A dead container's pid can go to any other process of this machine. */
  readonly #spoiled = new Map<number, string>()

  /** Drops every packet that it sends to these addresses. */
  async cut(pid: number, addresses: readonly string[]): Promise<void> {
    await this.#drop(pid, 'OUTPUT', '--destination', addresses)
  }

  /** Also drops every packet from them. */
  async isolate(pid: number, addresses: readonly string[]): Promise<void> {
    await this.cut(pid, addresses)
    await this.#drop(pid, 'INPUT', '--source', addresses)
  }

  /** Slows all that it sends. */
  async slow(pid: number): Promise<void> {
    this.#spoil(pid)
    await enter(pid, 'tc', 'qdisc', 'replace', 'dev', 'eth0', 'root', 'tbf', ...SLOW_LINK)
  }

  /** No link is cut or slow any more. The rules of dead containers have already gone with them. */
  async heal(): Promise<void> {
    for (const [pid, network] of this.#spoiled) {
      if (networkOf(pid) !== network) continue
      await enter(pid, 'iptables', '--flush')
      await enter(pid, 'tc', 'qdisc', 'replace', 'dev', 'eth0', 'root', 'pfifo')
    }
    this.#spoiled.clear()
  }

  #spoil(pid: number): void {
    const network = networkOf(pid)
    if (network === null || network === networkOf(process.pid))
      throw new Error(`process ${pid} is not in a container with a network of its own`)
    this.#spoiled.set(pid, network)
  }

  async #drop(pid: number, chain: string, side: string, addresses: readonly string[]): Promise<void> {
    if (addresses.length === 0) return
    this.#spoil(pid)
    await enter(pid, 'iptables', '--append', chain, side, addresses.join(','), '--jump', 'DROP')
  }
}

function networkOf(pid: number): string | null {
  try {
    return readlinkSync(`/proc/${pid}/ns/net`)
  } catch (error) {
    // The process has ended.
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return null
    throw error
  }
}

/** Runs a program of this machine in the network of a container. */
async function enter(pid: number, ...command: readonly string[]): Promise<void> {
  await run('nsenter', ['--target', String(pid), '--net', ...command])
}
