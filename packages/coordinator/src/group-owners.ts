/**
 * Which principal each group's memory is charged to: the last one whose request made the group grow.
 *
 * Owns: the bytes of each group and of each owner, and the writes of the owners' records. Those follow in an append of their own,
 * because a transactional batch can't hold them. A failover in between leaves a group with its former owner until it grows again.
 * Invariant: once nothing is left to write, the log has a record for exactly the stored groups that don't have the default owner.
 */
import { getOrInsert, PrincipalUsage } from '@millrace/base'
import { coordinatorRecord, type CoordinatorRecord } from '@millrace/protocol'
import type { CoordinatorStep } from './coordinator-step.ts'
import { DEFAULT_OWNER } from './memory-limit.ts'

interface Account {
  owner: string
  /** Stored and in-memory state together. */
  bytes: number
  /** Whether the log has records of the group. */
  isStored: boolean
  loggedOwner: string
}

const WRITE_BYTES_MAX = 256 * 1024
const RECORD_BYTES = 100
const RETRY_WRITE_MS = 1000

export class GroupOwners {
  readonly usage = new PrincipalUsage()
  readonly #accounts = new Map<string, Account>()
  /** The groups whose owner's record is outdated. */
  readonly #unwritten = new Set<string>()
  #nextWriteMonoMs = Infinity

  get hasUnwritten(): boolean {
    return this.#unwritten.size > 0
  }

  ownerOf(groupId: string): string {
    return this.#accounts.get(groupId)?.owner ?? DEFAULT_OWNER
  }

  bytesOf(groupId: string): number {
    return this.#accounts.get(groupId)?.bytes ?? 0
  }

  /** @param bytes negative to give back */
  count(groupId: string, bytes: number): void {
    if (bytes === 0) return
    const account = this.#getOrCreate(groupId)
    account.bytes += bytes
    this.usage.add(account.owner, bytes)
    if (account.bytes === 0) this.#onChanged(groupId, account)
  }

  setStored(groupId: string, isStored: boolean): void {
    const account = this.#getOrCreate(groupId)
    account.isStored = isStored
    this.#onChanged(groupId, account)
  }

  /** Does nothing if the group has no state. */
  setOwner(groupId: string, owner: string): void {
    const account = this.#accounts.get(groupId)
    if (account === undefined || account.owner === owner) return
    this.#transfer(account, owner)
    this.#onChanged(groupId, account)
  }

  /** @param owner null for a tombstone. Compaction may leave the record before the group's other records. */
  replay(groupId: string, owner: string | null): void {
    const account = this.#getOrCreate(groupId)
    account.loggedOwner = owner ?? DEFAULT_OWNER
    // A group that has left the log may still have members, and keeps its owner then.
    if (owner !== null || account.isStored) this.#transfer(account, account.loggedOwner)
    this.#onChanged(groupId, account)
  }

  /** @returns when to call `maybeWrite` */
  scheduleWrite(nowMonoMs: number): number {
    if (!this.hasUnwritten) this.#nextWriteMonoMs = Infinity
    else if (this.#nextWriteMonoMs === Infinity) this.#nextWriteMonoMs = nowMonoMs
    return this.#nextWriteMonoMs
  }

  maybeWrite(turn: CoordinatorStep): void {
    if (turn.now.monoMs < this.#nextWriteMonoMs) return
    const records: CoordinatorRecord[] = []
    let bytes = 0
    for (const groupId of this.#unwritten) {
      const principal = ownerToLog(this.#accounts.get(groupId)!)
      const value = principal === DEFAULT_OWNER ? null : { principal }
      records.push(coordinatorRecord('GroupOwner', { groupId }, value))
      bytes += RECORD_BYTES + groupId.length + principal.length
      if (bytes >= WRITE_BYTES_MAX) break
    }
    if (records.length === 0) return
    this.#nextWriteMonoMs = turn.now.monoMs + RETRY_WRITE_MS
    turn.write({ records, onAppended: () => (this.#nextWriteMonoMs = Infinity), onRefused: () => {} })
  }

  #getOrCreate(groupId: string): Account {
    return getOrInsert(this.#accounts, groupId, newAccount)
  }

  #transfer(account: Account, owner: string): void {
    this.usage.add(account.owner, -account.bytes)
    this.usage.add(owner, account.bytes)
    account.owner = owner
  }

  #onChanged(groupId: string, account: Account): void {
    if (ownerToLog(account) === account.loggedOwner) this.#unwritten.delete(groupId)
    else this.#unwritten.add(groupId)
    if (account.bytes === 0 && account.loggedOwner === DEFAULT_OWNER) this.#accounts.delete(groupId)
  }
}

function newAccount(): Account {
  return { owner: DEFAULT_OWNER, bytes: 0, isStored: false, loggedOwner: DEFAULT_OWNER }
}

function ownerToLog({ isStored, owner }: Account): string {
  return isStored ? owner : DEFAULT_OWNER
}
