/** Words the error or warning for keys that don't meet, with the `keyBy` that makes them meet. */
import { shellWord } from '@millrace/base'
import { registrationOf } from '@millrace/client'
import type { Serde } from '@millrace/client'
import { isUndecoded, layoutOf, schemaIdOf } from './key-comparison.ts'
import type { KeyConflict } from './key-comparison.ts'
import { toText } from './stored-form.ts'

/** Where one side of a step gets its keys. */
export interface KeySide {
  readonly serde: Serde<unknown, never>
  readonly topic: string
  readonly isTable: boolean
  /** The name of the `keyBy` that made the keys, if one did. */
  readonly keyBy: string | null
  /** Whether that `keyBy` has a serde. */
  readonly isEncoded: boolean
  /** Whether other streams were merged into this one. */
  readonly isMerged?: true
}

export interface KeyExample {
  readonly side: KeySide
  readonly key: string
}

export interface KeyProblem {
  readonly group: string
  /** Empty for a transform, aggregate or join. */
  readonly step: string
  readonly isJoin: boolean
  readonly sides: readonly KeySide[]
  /** Null if the serdes alone show the problem. */
  readonly found: {
    readonly kind: KeyConflict['kind']
    readonly pair: readonly [KeyExample, KeyExample]
  } | null
  /** A key of the table, if one has been seen. */
  readonly tableKey: string | undefined
  /** Whether the table's own keys disagree. */
  readonly isTableMixed: boolean
}

const SHOWN_KEY_LENGTH = 100
/** Takes the keys of any serde that can't write them itself. */
const ANY_KEY_SERDE = "json({ bigNumbers: 'bigint' })"

export function describeKeyProblem(problem: KeyProblem, isFatal: boolean): string {
  const { group, step, sides, found } = problem
  const names = [...new Set(sides.map(nameOf))].join(' and ')
  const effect = isFatal ? "can't meet" : problem.isJoin ? 'may not meet' : 'may have separate state'
  const reason =
    found === null
      ? 'their serdes have different formats'
      : `they are compared as bytes, and ${found.pair.map((each) => describeExample(each, found.kind)).join(', but ')}`
  const conversion =
    found === null || found.kind === 'format' ? ', converting the key if its type differs' : ''
  return `group ${group}: equal keys of ${names} ${effect}${step && ` in the step ${step}`}, because ${reason}. ${remedyFor(problem)}${conversion}. ${resetHint(group)}`
}

export function describeChangedSerde(group: string, step: string, side: KeySide, key: string): string {
  return `group ${group}: the step ${step} has the key ${shown(key)}, which the serde of ${nameOf(side)} can't have written. Undo the change of that serde. Otherwise, run millrace group reset ${shellWord(group)}`
}

function remedyFor(problem: KeyProblem): string {
  const { step, isJoin, sides, found } = problem
  const [first, second] = sides as [KeySide, KeySide?]
  const name = step.slice(0, 40) || 'key'
  if (second?.isTable) return remedyForTable(problem, `${name}-key`, first, second)
  const serde = serdeTextOf(sides.findLast(canWrite))
  const prefix = step === '' ? 'Use a pipeline, and ' : ''
  if (isJoin)
    return sentence(prefix + sides.map((side, at) => rekey(side, `${name}-${at + 1}`, serde)).join(', and '))
  if (second === undefined && first.isEncoded)
    return found?.kind === 'layout'
      ? `Let ${nameOf(first)} return its properties in one order`
      : `Give ${nameOf(first)} its earlier schema again, for example with useSchemaId`
  const place = second === undefined ? 'before the step' : 'after the merge'
  return sentence(`${prefix}add ${keyByText(first, `${name}-key`, serde)} ${place}`)
}

/** A table has no `keyBy`. So the stream takes the table's bytes if it can, and otherwise joins a copy of the table. */
function remedyForTable(
  { found, tableKey, isTableMixed }: KeyProblem,
  name: string,
  stream: KeySide,
  table: KeySide,
): string {
  const layout = tableKey === undefined ? null : layoutOf(tableKey, true)
  const serde = serdeTextOf(canWrite(table) || isUndecoded(table.serde) ? table : undefined)
  const copy = `${table.topic}-by-key`
  const viaCopy = `create the topic ${copy} like ${table.topic}, and run stream(topic('${table.topic}', { key: ${serdeTextOf(table)} }))${keyByText(table, 'key', serde)}.to('${copy}') in another group. Join that topic with the key serde ${serde}`
  const hasOtherSchema = found?.kind === 'schema' && stream.isEncoded && stream.serde === table.serde
  const needsCopy = isTableMixed || hasOtherSchema || layout?.isSpaced === true || serde === ANY_KEY_SERDE
  const direct = rekey(stream, name, serde, layout && literalOf(layout.value, 'key', needsCopy))
  const order =
    layout === null && serde === ANY_KEY_SERDE ? ', with any properties in alphabetical order' : ''
  return sentence(needsCopy ? `${viaCopy}, and ${direct}${order}` : direct)
}

/** @param literal the key with its properties in the order that they must have */
function rekey(side: KeySide, name: string, serde: string, literal: string | null = null): string {
  if (side.isMerged) return `add ${keyByText(side, name, serde, literal)} after the merge`
  if (side.keyBy === null)
    return `add ${keyByText(side, name, serde, literal)} to the stream of ${side.topic}`
  return `give ${nameOf(side)} the option { serde: ${serde} }${literal === null ? '' : ` and the property order ${literal}`}`
}

function keyByText(side: KeySide, name: string, serde: string, literal: string | null = null): string {
  // A Protobuf serde rejects a message of another type, but takes its fields.
  const key = registrationOf(side.serde)?.schema?.type === 'PROTOBUF' ? 'key: { $typeName, ...key }' : 'key'
  return `.keyBy('${name}', ({ ${key} }) => ${literal === null ? 'key' : `(${literal})`}, { serde: ${serde} })`
}

function literalOf(value: unknown, path: string, sorts: boolean): string {
  if (typeof value !== 'object' || value === null || Array.isArray(value)) return path
  const fields = (sorts ? Object.keys(value).sort() : Object.keys(value)).map((name) => {
    const isPlain = /^[A-Za-z_$][\w$]*$/.test(name)
    const [label, access] = isPlain ? [name, `.${name}`] : [JSON.stringify(name), `[${JSON.stringify(name)}]`]
    return `${label}: ${literalOf((value as Record<string, unknown>)[name], path + access, sorts)}`
  })
  return `{ ${fields.join(', ')} }`
}

/** Whether the side is a topic whose serde writes values, and always with the same schema. */
function canWrite({ serde, keyBy }: KeySide): boolean {
  return keyBy === null && !isUndecoded(serde) && registrationOf(serde)?.comparesDecodedKeys !== true
}

/** Guesses the name of the topic's variable. */
function serdeTextOf(side: KeySide | undefined): string {
  return side === undefined
    ? ANY_KEY_SERDE
    : `${side.topic.replaceAll(/[.-]+(.?)/g, (_, next: string) => next.toUpperCase())}.key`
}

function describeExample({ side, key }: KeyExample, kind: KeyConflict['kind']): string {
  const id = schemaIdOf(key)
  const what = kind === 'schema' && id > 0 ? `a key with the schema id ${id}` : `the key ${shown(key)}`
  return `${nameOf(side)} has ${what}`
}

function shown(key: string): string {
  const text = toText(key).slice(0, SHOWN_KEY_LENGTH)
  return /[\p{Cc}\uFFFD]/u.test(text)
    ? `0x${Buffer.from(key.slice(0, SHOWN_KEY_LENGTH), 'latin1').toString('hex')}`
    : text
}

function nameOf({ topic, keyBy, isMerged }: KeySide): string {
  return `${isMerged ? 'the merge with ' : ''}${keyBy === null ? topic : `keyBy ${keyBy}`}`
}

function resetHint(group: string): string {
  return `If the group has state, also run millrace group reset ${shellWord(group)}`
}

function sentence(text: string): string {
  return text[0]!.toUpperCase() + text.slice(1)
}
