/**
 * Runs groups of random clients on one partition of `__consumer_offsets`. Its leader changes, loses uncommitted
 * records, loads compacted logs and refuses writes, and the clock jumps. Then all faults end, and every group must
 * recover.
 */
import { type Rng, seededRng } from '@millrace/base'
import { ErrorCode } from '@millrace/protocol'
import { DEFAULT_OWNER } from '../../src/memory-limit.ts'
import { DAY_MS, GroupDriver } from '../group-driver.ts'
import { committed, describeGroup } from '../members.ts'
import { checkCore } from './check-core.ts'
import { Ledger } from './ledger.ts'
import { legalRemainder } from './legal-remainder.ts'
import { RandomShareGroup } from './random-share-group.ts'
import { requireAtLeast, requireSame } from './require-same.ts'
import { CALM, type Moods, RandomClient, REBALANCE_MS, SESSION_MS } from './random-client.ts'

const TICK_MS = 100
const TICKS = 4000
const GROUPS = ['a', 'b', 'c']

export class RandomGroups {
  readonly #rng: Rng
  readonly #driver: GroupDriver
  readonly #ledger = new Ledger()
  readonly #clients: RandomClient[]
  readonly #shareGroup: RandomShareGroup
  readonly #moods: Moods
  /** They send the requests in turn. Two of three seeds have no authentication. */
  readonly #principals: readonly string[]
  #ticks = 0
  failovers = 0

  constructor(seed: number) {
    const rng = seededRng(seed)
    this.#rng = rng
    this.#principals = seed % 3 === 1 ? [DEFAULT_OWNER, 'User:one', 'User:two'] : [DEFAULT_OWNER]
    this.#driver = new GroupDriver({
      initialRebalanceDelayMs: rng.below(2) * 3000,
      // Often enough to meet a wall clock that has jumped.
      offsetsRetentionCheckIntervalMs: 60_000,
    })
    this.#driver.commitUpTo(0)
    this.#clients = GROUPS.flatMap((groupId) =>
      Array.from({ length: 1 + rng.below(4) }, (_, i) => {
        const instance = rng.below(3) === 0 ? `static-${i}` : null
        return new RandomClient(this.#driver, this.#ledger, rng.fork(`${groupId} ${i}`), groupId, instance)
      }),
    )
    this.#moods = { crash: rng.below(5), leave: rng.below(5), loseConnection: rng.below(5) }
    this.#shareGroup = new RandomShareGroup(this.#driver, rng.fork('share group'))
  }

  get acknowledgedCommits(): number {
    return this.#ledger.commits
  }

  get confirmedShareWrites(): number {
    return this.#shareGroup.confirmedWrites
  }

  /** How far it has got. */
  get schedule(): { readonly nowMs: number; readonly count: number } {
    return { nowMs: this.#driver.monoMs, count: this.#ticks }
  }

  run(): void {
    for (let i = 0; i < TICKS; i++) {
      this.#fault()
      this.#tick(this.#moods)
    }
    this.#heal()
    this.#expectWholeGroups()
    this.#shareGroup.requireWhole()
    this.#shareGroup.delete()
    this.#expectRest()
    this.#expectNothingToLoad()
  }

  #tick(moods: Moods): void {
    this.#ticks++
    this.#driver.principal = this.#principals[this.#ticks % this.#principals.length]!
    this.#driver.advance(TICK_MS)
    for (const client of this.#clients) client.tick(moods)
    this.#shareGroup.tick(moods)
    if (this.#rng.below(3) > 0) this.#commitLog()
    if (this.#driver.hasAskedForReload) this.#failOver()
    this.#ledger.settle()
  }

  #commitLog(): void {
    const { log, highWatermark } = this.#driver
    this.#driver.commitUpTo(highWatermark + this.#rng.below(log.length - highWatermark + 1))
  }

  #fault(): void {
    const driver = this.#driver
    switch (this.#rng.below(1000)) {
      case 0:
      case 1:
      case 2:
        return this.#failOver()
      case 3:
      case 4:
        driver.appendError = { errorCode: ErrorCode.NOT_ENOUGH_REPLICAS, isRefused: true }
        return
      case 5:
        driver.appendError = {
          errorCode: ErrorCode.KAFKA_STORAGE_ERROR,
          isRefused: false,
          isWritten: this.#rng.below(2) === 0,
        }
        return
      case 6:
        driver.wallMs += 400 * DAY_MS
        driver.advance(this.#rng.below(5000))
        driver.wallMs -= 400 * DAY_MS
        return
      case 7:
        return checkCore(driver.core, driver.log)
      default:
        if (this.#rng.below(50) === 0) driver.appendError = null
    }
  }

  /** The next leader has all that was committed, and some of the rest. */
  #failOver(): void {
    const driver = this.#driver
    if (!driver.hasAskedForReload) checkCore(driver.core, driver.log)
    this.failovers++
    driver.appendError = null
    this.#ledger.settle()
    driver.log.length = driver.highWatermark + this.#rng.below(driver.log.length - driver.highWatermark + 1)
    driver.failOver(legalRemainder(driver.log, this.#rng), () => {
      driver.advance(TICK_MS)
      for (const client of this.#clients) client.tick(CALM)
    })
    checkCore(driver.core, driver.log)
  }

  /** Runs long enough for absent members to return, for dead ones to expire, and for a rebalance after that. */
  #heal(): void {
    this.#driver.appendError = null
    const ms = 20_000 + SESSION_MS + 2 * REBALANCE_MS
    for (let passed = 0; passed < ms; passed += TICK_MS) this.#tick(CALM)
    this.#driver.commitUpTo(this.#driver.log.length)
    checkCore(this.#driver.core, this.#driver.log)
  }

  #expectWholeGroups(): void {
    for (const groupId of GROUPS) {
      const clients = this.#clients.filter((client) => client.groupId === groupId)
      const { groupState, members } = describeGroup(this.#driver, groupId)
      requireSame<unknown>(groupState, 'Stable', `state of group ${groupId}`)
      requireSame(members!.length, clients.length, `members of group ${groupId}`)
      const owned = clients.flatMap(({ partitions }) => partitions).sort((a, b) => a - b)
      requireSame(owned, [0, 1, 2, 3], `partitions of group ${groupId}`)
    }
    for (const [key, position] of this.#ledger.acknowledged) {
      const [groupId, partition] = key.split(' ') as [string, string]
      const offset = committed(this.#driver, groupId, 't', Number(partition))
      requireAtLeast(offset, position, `last offset of ${key}`)
    }
  }

  /** Without clients nothing remains: first of members, then of offsets. */
  #expectRest(): void {
    const driver = this.#driver
    for (const client of this.#clients) client.leave()
    // Static members may be restarted: they stay until their session ends.
    driver.advance(SESSION_MS + REBALANCE_MS)
    driver.commitUpTo(driver.log.length)
    requireSame(driver.waiting.length, 0, 'requests that wait')
    requireSame(driver.core.live!.bytes, 0, 'bytes of members')
    requireSame(driver.core.live!.deadlines.size, 0, 'timers of empty groups')
    driver.advance(29 * DAY_MS)
    requireSame(driver.core.store.size, GROUPS.length, 'groups that are remembered')
    driver.advance(2 * DAY_MS)
    requireSame(driver.core.store.bytes, 0, 'bytes of offsets')
    requireSame(
      Number(driver.core.store.owners.hasUnwritten) + driver.core.usage.total,
      0,
      'what is left of owners',
    )
    driver.send('DeleteGroups', { groupsNames: [...GROUPS] })
    requireSame(driver.core.store.former.bytes, 0, 'bytes of former offsets')
    requireSame(driver.timerAtMonoMs, null, 'the last timer')
  }

  /** Deletions may outlive in the log what they delete. */
  #expectNothingToLoad(): void {
    const driver = this.#driver
    driver.commitUpTo(driver.log.length)
    driver.failOver(legalRemainder(driver.log, this.#rng))
    checkCore(driver.core, driver.log)
    requireSame(driver.core.store.size, 0, 'deleted groups that are back after compaction')
  }
}
