/** A run of `--restores`. Its checks use only the clients and the bucket's content. */
import { type ObjectStore, ObjectStoreError, type Rng } from '@millrace/base'
import { BackupAction, ErrorCode, type RequestInputOf } from '@millrace/protocol'
import { simulate, type World } from '@millrace/sim'
import { type CheckpointName } from '../../../packages/tiering/src/index.ts'
import { copyBackup } from '../../../packages/backup/src/restore/backup-copy.ts'
import { readCheckpoint } from '../../../packages/backup/src/store/checkpoint.ts'
import { drawShards, type ShardPlan } from '../cluster/shard-plan.ts'
import { type LoadedPlans, loadPlans } from '../cluster/sim-cluster.ts'
import { CALM } from '../scripted/scripted-cluster.ts'
import { newTopic, SWITCHING, TIERED } from '../tiering/topics.ts'
import { Deployment } from './deployment.ts'
import { Location, urlOf, type Violate } from './location.ts'
import { type Action, drawRestoresPlan, type RestoresPlan } from './restores-plan.ts'

/** The last cluster is for the final restore. */
const CLUSTERS = ['n', 'r', 's', 't', 'u']
const LOCATIONS = ['first', 'moved', 'copies']
const RUNNING_MAX = 3
const FAULT_ONE_IN = 25
const RESTORE_TRIES = 4
const BACKUP_MS = 5000

type Plans = ReadonlyMap<string, ReadonlyMap<string, LoadedPlans>>

export async function runRestoresSeed(seed: number) {
  const plan = drawRestoresPlan(seed)
  const plans = await loadAllPlans(plan, drawShards(seed))
  const violations = new Map<string, string>()
  let handledCount = 0
  await simulate({ seed, network: CALM, disk: { latencyMsMax: CALM.syncMs } }, (world) => {
    const run = new RestoresRun(world, plan, plans, (invariant, details) => {
      if (!violations.has(invariant))
        violations.set(invariant, `at ${Math.round(world.nowMs)} ms: ${details}`)
    })
    handledCount = run.toTheEnd()
  })
  return { violations, handledCount }
}

async function loadAllPlans({ brokers, bucket }: RestoresPlan, shards: ShardPlan): Promise<Plans> {
  const load = async (machinePrefix: string, url: string) => {
    const shape = { ...CALM, controllers: 1, isCombined: true, retentionCheckMs: 300, machinePrefix }
    const own = { brokers: machinePrefix === CLUSTERS[0] ? brokers : 1, tiering: { ...bucket, url } }
    return [url, await loadPlans({ ...shape, ...shards, ...own })] as const
  }
  const loadCluster = async (name: string) =>
    [name, new Map(await Promise.all(LOCATIONS.map((location) => load(name, urlOf(location)))))] as const
  return new Map(await Promise.all(CLUSTERS.map(loadCluster)))
}

class RestoresRun {
  readonly #world: World
  readonly #plan: RestoresPlan
  readonly #plans: Plans
  readonly #violate: Violate
  readonly #rng: Rng
  readonly #locations: readonly Location[]
  readonly #deployments: Deployment[] = []
  /** A cluster that a failed restore has left empty. */
  #spare: Deployment | null = null
  #topicCount = 0

  constructor(world: World, plan: RestoresPlan, plans: Plans, violate: Violate) {
    this.#world = world
    this.#plan = plan
    this.#plans = plans
    this.#violate = violate
    this.#rng = world.rng('operator')
    this.#locations = LOCATIONS.map((name) => new Location(world, name, violate))
  }

  /** @returns the number of records that were checked */
  toTheEnd(): number {
    const { steps, faultKinds, bucket } = this.#plan
    const first = this.#emptyCluster(this.#locations[0]!)
    this.#spare = null
    for (const kind of [TIERED, TIERED, SWITCHING]) this.#createTopic(first, kind)
    first.startWriting()
    this.#world.runUntil(() => first.location.backups.length > 1, 60_000, 'the first backups')
    for (const kind of faultKinds) this.#world.bucket.injectFault({ kind, oneIn: FAULT_ONE_IN })
    for (const { pauseMs, action } of steps) {
      this.#world.runFor(pauseMs)
      this.#act(action)
    }
    this.#world.bucket.heal()
    this.#world.runFor(4 * bucket.deleteDelayMs)
    const location = this.#oneOf(this.#locations.filter(({ backups }) => backups.length > 0))
    if (!this.#restore(location, location, false))
      this.#violate('listed-backup-restores', `no backup in ${location.url} could be restored`)
    this.#world.runFor(2 * bucket.deleteDelayMs)
    for (const deployment of this.#running) deployment.stopWriting()
    for (const deployment of this.#running) this.#examine(deployment)
    return this.#running
      .flatMap(({ topics }) => [...topics.values()])
      .reduce((sum, { size }) => sum + size, 0)
  }

  get #running(): Deployment[] {
    return this.#deployments.filter((one) => !one.isLost && one !== this.#spare)
  }

  #act(action: Action): void {
    const { location } = this.#oneOf(this.#deployments)
    const hasRoom =
      this.#running.length < RUNNING_MAX &&
      (this.#spare !== null || this.#deployments.length < CLUSTERS.length - 1)
    if (action === 'restore' || action === 'take-over' || action === 'restore-from') {
      const target =
        action === 'restore-from'
          ? this.#oneOf([this.#locations[2]!, this.#oneOf(this.#deployments).location])
          : location
      if (hasRoom) this.#restore(location, target, action === 'take-over')
    } else if (this.#running.length > 0) this.#disturb(action, this.#oneOf(this.#running))
  }

  #disturb(action: Exclude<Action, 'restore' | 'take-over' | 'restore-from'>, deployment: Deployment): void {
    const topic = this.#oneOf([...deployment.topics.keys()])
    switch (action) {
      case 'move':
        return this.#move(deployment)
      case 'restart':
        deployment.stop()
        this.#world.runFor(this.#rng.below(500))
        return deployment.start()
      case 'lose':
        deployment.isLost = true
        deployment.stopWriting()
        return deployment.stop()
      case 'delete-topic':
        deployment.topics.delete(topic)
        deployment.change(
          (admin) => admin.deleteTopics([topic]),
          () => !deployment.hasTopic(topic),
        )
        return this.#createTopic(deployment, this.#oneOf([TIERED, SWITCHING]))
      case 'delete-records': {
        const records = deployment.topics.get(topic)!
        const before = Math.max(0, ...records.keys())
        for (const offset of records.keys()) if (offset < before) records.delete(offset)
        return deployment.change((admin) => admin.deleteRecords([{ topic, partition: 0, before }]))
      }
      case 'back-up-in-full':
        deployment.ask({ action: BackupAction.create, isFull: true, timeoutMs: BACKUP_MS })
    }
  }

  /** Half of the operators forget the second copy until the cluster runs again. */
  #move(deployment: Deployment): void {
    const [source, target] = [deployment.location, this.#locations[1]!]
    if (target.keys().length > 0) return
    source.snapshotFor(target)(() => true)
    this.#world.runFor(this.#rng.below(this.#plan.bucket.deleteDelayMs))
    deployment.stop()
    const copyAgain = source.snapshotFor(target)
    const isForgotten = this.#rng.below(2) === 0
    target.isCopyIncomplete = isForgotten
    if (!isForgotten) copyAgain(() => true)
    deployment.start(target)
    this.#world.runFor(this.#rng.below(3000))
    if (isForgotten) copyAgain((key) => key.includes('/topics/'))
  }

  /** @returns whether a listed backup of `source` was restored. A takeover may be rejected, and a backup may expire meanwhile. */
  #restore(source: Location, target: Location, takesOver: boolean): boolean {
    const deployment = this.#emptyCluster(target)
    for (let tries = 0; tries < RESTORE_TRIES; tries++) {
      const { backups } = source
      const backup = this.#oneOf([backups[0], this.#oneOf(backups), backups.at(-1)])
      if (backup === undefined) return false
      const request: RequestInputOf<'Backup'> = {
        action: BackupAction.restore,
        ...(source === target ? { backupId: backup.id } : { copyKey: backup.key }),
        takesOver,
        // An operator who is sure may still be wrong.
        isForced: this.#rng.below(2) === 0,
      }
      if (source !== target && !this.#copy(deployment, source, backup)) continue
      const response = deployment.ask(request)
      if (response?.errorCode !== ErrorCode.NONE) continue
      const { history } = this.#deployments.find(({ storeIds }) => storeIds.has(backup.storeId))!
      for (const { name, partitions } of response.topics) {
        const { startOffset, endOffset } = partitions[0]!
        const records = [...(history.get(name) ?? [])]
        deployment.adopt(
          name,
          new Map(records.filter(([offset]) => offset >= startOffset && offset < endOffset)),
        )
      }
      this.#spare = null
      deployment.startWriting()
      return true
    }
    return false
  }

  /** Does what `cluster restore --from` does before its request. @returns whether the copy is complete */
  #copy(deployment: Deployment, source: Location, name: CheckpointName): boolean {
    const reject = (): never => {
      throw new Error('[source-only-read] the copy has changed its source')
    }
    return deployment.perform(async (env) => {
      const open = ({ url }: Location): ObjectStore =>
        env.openObjectStore!({
          url,
          endpoint: null,
          region: '',
          isPathStyle: null,
          credentials: 'environment',
        })
      const from = { ...open(source), put: reject, delete: reject }
      try {
        await copyBackup(from, open(deployment.location), await readCheckpoint(from, name))
        return true
      } catch (error) {
        if (!(error instanceof ObjectStoreError)) throw error
        return false
      }
    })
  }

  #emptyCluster(location: Location): Deployment {
    if (this.#spare === null) {
      const name = CLUSTERS[this.#deployments.length]!
      this.#spare = new Deployment(this.#world, name, this.#plans.get(name)!, location)
      this.#deployments.push(this.#spare)
    } else if (this.#spare.location !== location) {
      this.#spare.stop()
      this.#spare.start(location)
    }
    return this.#spare
  }

  #createTopic(deployment: Deployment, kind: string): void {
    const name = `${kind}-${this.#topicCount++}`
    const { configs } = newTopic(kind, { replicationFactor: 1, localRetentionMs: 1 })
    const topic = { name, partitions: 1, replicationFactor: 1, configs }
    deployment.change(
      (admin) => admin.createTopics([topic]),
      () => deployment.hasTopic(name),
    )
    deployment.adopt(name, new Map())
  }

  #examine(deployment: Deployment): void {
    const loss = deployment.findLoss()
    if (loss !== null)
      this.#violate('live-cluster-keeps-records', `in the cluster ${deployment.name}, ${loss}`)
    // A cluster that finds none of its backups after a move asks for a full backup.
    const isFull = deployment.location.isCopyIncomplete
    const request = { action: BackupAction.create, isFull, timeoutMs: 4 * BACKUP_MS }
    const response = deployment.ask(request)
    if (response?.errorCode !== ErrorCode.NONE)
      this.#violate('catches-up', `the cluster ${deployment.name} can't back up: ${response?.errorMessage}`)
  }

  #oneOf<T>(choices: readonly T[]): T {
    return choices[this.#rng.below(Math.max(1, choices.length))]!
  }
}
