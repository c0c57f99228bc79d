/** Implements `Run.query` and `Run.queryWindows`: reads the key from local state, or reports which member owns the key's partition. */
import { isBytes } from '@millrace/base'
import {
  BrokerError,
  ConfigError,
  registrationOf,
  requireBetween,
  TimeoutError,
  withinScope,
} from '@millrace/client'
import type { Cluster, Serde } from '@millrace/client'
import type {
  OutcomeSinkHost,
  QueryOptions,
  QueryResult,
  Store,
  WindowQueryOptions,
  WindowResult,
} from '@millrace/handlers'
import { hashPartition } from '@millrace/producer-client'
import { toTimestampMs } from '../steps/option-checks.ts'
import type { Stage, StageStore } from '../steps/stage.ts'
import { decodeValue, encodeKey, storeSerdeOf, toRecordBytes, toStored } from '../steps/stored-form.ts'
import { TotalStep } from '../steps/total-step.ts'
import { WindowStep } from '../steps/window-step.ts'
import type { StreamTask } from './stream-task.ts'

export interface QueryHost extends Pick<OutcomeSinkHost, 'cluster' | 'group' | 'topics' | 'memberId'> {
  readonly stages: readonly Stage[]
  /** Resolves once the run has looked up its topics. */
  readonly partitionCountOf: (stage: Stage) => Promise<number>
  readonly taskOf: (stage: Stage, partition: number) => StreamTask | undefined
}

interface QueriedStore extends StageStore {
  readonly stage: Stage
  readonly index: number
}

/** @throws ConfigError; SerdeError; TimeoutError if the partition is not restored within the query's timeout */
export async function queryStore<Value>(
  host: QueryHost,
  store: Store<Value, never> | string,
  key: unknown,
  options: QueryOptions,
): Promise<QueryResult<Value>> {
  if (typeof store === 'string') return (await queryTotal(host, store, key, options)) as QueryResult<Value>
  const found = storesOf(host).find(({ name }) => name === (store as Partial<typeof store> | undefined)?.name)
  if (found === undefined)
    throw new ConfigError("query takes one of the run's stores, and a key: query(balances, 'ada')")
  return await queryTask(host, found, key, options, (task, stateKey) => {
    const slot = task.findEntry(found.index, stateKey)
    const stored =
      slot === undefined || slot.storedDueMs <= task.eventTimeMs - found.step.lagMs ? null : slot.stored
    return stored === null
      ? undefined
      : decodeValue(storeSerdeOf(store), stored, `value of the store ${store.name}`)
  })
}

async function queryTotal(
  host: QueryHost,
  name: string,
  key: unknown,
  options: QueryOptions,
): Promise<QueryResult<unknown>> {
  const found = storesOf(host).find(({ step }) => step instanceof TotalStep && step.name === name)
  if (found === undefined)
    throw new ConfigError(
      `query takes one of the run's stores, or the name of an aggregate without a window, and ${name} is neither`,
    )
  return await queryTask(host, found, key, options, (task, stateKey) => {
    const entry = task.findEntry(found.index, stateKey)?.stored ?? null
    return entry === null ? undefined : (found.step as TotalStep).totalOf(entry)
  })
}

/** @throws the same errors as `queryStore` */
export async function queryWindows(
  host: QueryHost,
  key: unknown,
  options: WindowQueryOptions,
): Promise<QueryResult<WindowResult<unknown>[]>> {
  const all = storesOf(host).flatMap((store) =>
    store.step instanceof WindowStep ? { ...store, step: store.step } : [],
  )
  const [found, other] = all.filter(({ step }) => step.name === (options.step ?? step.name))
  if (all.length === 0)
    throw new ConfigError(
      'queryWindows needs an aggregate, or a pipeline with a window. Read a running total with query(name, key)',
    )
  if (found === undefined || other !== undefined)
    throw new ConfigError(
      `the option step must name one of the pipeline's aggregates: ${all.map(({ step }) => step.name).join(', ')}`,
    )
  const timeMs = toTimestampMs(options.time ?? host.cluster.env.clock.wallMs())
  if (timeMs === null) throw new ConfigError('the option time must be milliseconds since 1970, or a Date')
  return await queryTask(host, found, key, options, (task, stateKey) => {
    const read = (entryKey: string): string | null =>
      task.isClosed ? null : (task.findEntry(found.index, entryKey)?.stored ?? null)
    return found.step.find(stateKey, read, timeMs, task.eventTimeMs)
  })
}

function storesOf({ stages }: QueryHost): QueriedStore[] {
  return stages.flatMap((stage) => stage.stores.map((store, index) => ({ ...store, stage, index })))
}

async function stateKeyOf(
  cluster: Cluster,
  scope: ReturnType<Cluster['scope']>,
  { inputs }: Stage,
  serde: Serde<unknown, never>,
  key: unknown,
): Promise<string | null> {
  const encoder = inputs.find(({ keyEncoder }) => keyEncoder?.serde === serde)?.keyEncoder
  if (isBytes(key)) return toStored(key)
  if (encoder === undefined) {
    if (registrationOf(serde) === undefined) return encodeKey(serde, key as never)
    throw new ConfigError(
      "the topic's keys have a registry's schema, so query needs a key's bytes, such as message.raw.key",
    )
  }
  let cause: Error | undefined
  const createTimeoutError = (): Error =>
    new TimeoutError(`the schema id of the key is not known yet${cause ? `: ${cause.message}` : ''}`)
  const encoded = await withinScope(cluster.env, scope, createTimeoutError, async (signal) => {
    const wait = { signal, onFailure: (error: Error) => void (cause = error) }
    return await encoder.encode({ task: { cluster }, createSchemaWait: () => wait }, key)
  })
  return encoded === null ? null : toStored(encoded)
}

async function queryTask<Value>(
  host: QueryHost,
  { stage, step: { keySerde } }: QueriedStore,
  key: unknown,
  options: QueryOptions,
  read: (task: StreamTask, stateKey: string) => Value | undefined,
): Promise<QueryResult<Value>> {
  const { cluster, group, topics, taskOf } = host
  const scope = cluster.scope(options)
  const stateKey = await stateKeyOf(cluster, scope, stage, keySerde, key)
  if (stateKey === null)
    throw new ConfigError('query needs a key, because messages without one have no state')
  const createTimeoutError = (): Error =>
    cluster.waits.createTimeoutError(`the state of group ${group} is not restored yet`)
  const partitionCount = await withinScope(cluster.env, scope, createTimeoutError, () =>
    host.partitionCountOf(stage),
  )
  const { partition = hashPartition(toRecordBytes(stateKey), partitionCount) } = options
  requireBetween('partition', partition, 0, partitionCount - 1)
  for (let task = taskOf(stage, partition); task !== undefined; task = taskOf(stage, partition)) {
    const { started } = task
    if (task.isRestoring) await withinScope(cluster.env, scope, createTimeoutError, () => started.promise)
    const value = task.isClosed ? undefined : read(task, stateKey)
    if (!task.isClosed) return { isLocal: true, value }
  }
  const [description] = await topics.admin
    .describeGroups([group], { signal: options.signal, timeoutMs: options.timeoutMs })
    .catch((error: unknown) => {
      // No member has joined yet.
      if (error instanceof BrokerError && error.code === 'GROUP_ID_NOT_FOUND') return []
      throw error
    })
  const owner = description?.members.find(
    ({ memberId, partitions }) =>
      memberId !== host.memberId() &&
      partitions.some((each) => each.topic === stage.inputs[0]!.topic && each.partition === partition),
  )
  const member = owner && {
    clientId: owner.clientId,
    groupInstanceId: owner.groupInstanceId,
    host: owner.host,
  }
  return { isLocal: false, partition, member: member ?? null }
}
