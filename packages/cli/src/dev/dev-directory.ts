/**
 * The directory of a development cluster: `cluster.json`, a data directory for each node such as `broker-1`, and the node's
 * output in `logs/broker-1.log`. A secured cluster also has `secrets/`, and the empty file `secured`. Locked while the
 * cluster runs. A temporary one goes away with the cluster.
 */
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { isDesktopFile } from '@millrace/base'
import { REMOVE_TREE } from '@millrace/base/node/platform'
import { CliError } from '../program/cli-error.ts'
import { type DevState, formatState, nodeName, parseState, type PlannedNode } from './dev-plan.ts'

const STATE_FILE = 'cluster.json'
const LOG_DIR = 'logs'
const SECRETS_DIR = 'secrets'
const SECURED_MARKER = 'secured'

export class DevDirectory implements Disposable {
  readonly path: string
  readonly isTemporary: boolean
  readonly #unlock: () => void

  private constructor(path: string, isTemporary: boolean, unlock: () => void) {
    this.path = path
    this.isTemporary = isTemporary
    this.#unlock = unlock
  }

  /** Locks `path`, or creates a temporary directory if null. @throws CliError DATA_FOLDER_IN_USE, DATA_FOLDER_UNWRITABLE */
  static async claim(path: string | null): Promise<DevDirectory> {
    if (path === null) return new DevDirectory(mkdtempSync(join(tmpdir(), 'millrace-dev-')), true, () => {})
    const { claimDataDirectory, StartupError } = await import('@millrace/server/data-directory')
    try {
      const absolute = resolve(path)
      const lock = claimDataDirectory(absolute)
      return new DevDirectory(absolute, false, () => lock.release())
    } catch (error) {
      if (error instanceof StartupError) throw new CliError(error.code, error.message, error.hint)
      throw error
    }
  }

  /** Reads `cluster.json`. Null for an empty directory. @throws CliError if the directory holds no valid cluster */
  readState(): DevState | null {
    const file = join(this.path, STATE_FILE)
    if (!existsSync(file)) {
      this.#requireEmpty()
      return null
    }
    const state = parseState(readFileSync(file, 'utf8'))
    if (state !== null) return state
    throw new CliError(
      'DATA_FOLDER_DAMAGED',
      `${file} does not describe a cluster`,
      'Restore it, or choose another directory with --data. Nothing was changed.',
    )
  }

  writeState(state: DevState): void {
    const file = join(this.path, STATE_FILE)
    // Write and rename, so that an interrupted run does not leave half a file.
    writeFileSync(`${file}.new`, formatState(state))
    renameSync(`${file}.new`, file)
  }

  /** Replaces the former cluster id in each node's data directory. Idempotent. All nodes must be stopped. */
  async applyClusterId({ clusterId, formerClusterId, nodes }: DevState): Promise<void> {
    if (formerClusterId === null) return
    const { renameCluster } = await import('@millrace/server/data-directory')
    for (const node of nodes) renameCluster(this.dataDirOf(node), formerClusterId, clusterId)
  }

  /** Whether the directory was removed while the cluster runs. */
  get isGone(): boolean {
    return !existsSync(join(this.path, STATE_FILE))
  }

  /** Whether the cluster last ran with `--secure`. */
  get isSecured(): boolean {
    return existsSync(join(this.path, SECURED_MARKER))
  }

  markSecured(isSecured: boolean): void {
    if (isSecured) writeFileSync(join(this.path, SECURED_MARKER), '')
    else rmSync(join(this.path, SECURED_MARKER), { force: true })
  }

  get secretsDir(): string {
    return join(this.path, SECRETS_DIR)
  }

  dataDirOf(node: Pick<PlannedNode, 'role' | 'id'>): string {
    return join(this.path, nodeName(node))
  }

  /** Creates the log directory if it is missing, and returns the path of the node's log file. */
  prepareLogFile(node: Pick<PlannedNode, 'role' | 'id'>): string {
    const logDir = join(this.path, LOG_DIR)
    mkdirSync(logDir, { recursive: true })
    return join(logDir, `${nodeName(node)}.log`)
  }

  [Symbol.dispose](): void {
    this.#unlock()
    if (this.isTemporary) rmSync(this.path, REMOVE_TREE)
  }

  #requireEmpty(): void {
    const others = readdirSync(this.path).filter((name) => !name.startsWith('.') && !isDesktopFile(name))
    if (others.length === 0) return
    throw new CliError(
      'DATA_FOLDER_FOREIGN',
      `directory ${this.path} holds no cluster of \`millrace dev\`, but ${others.length} other entries, such as ${others[0]}`,
      'Choose an empty or new directory with --data.',
    )
  }
}
