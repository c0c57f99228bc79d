/**
 * Reduces a response to what it says about permissions: which resources it names, and which of them are refused. Other
 * errors count as "allowed", because the request has reached its handler.
 */
import { AclOperationCode, ErrorCode } from '@millrace/protocol'
import { NAMES } from './callers.ts'

const REFUSALS: ReadonlyMap<unknown, string> = new Map([
  [ErrorCode.TOPIC_AUTHORIZATION_FAILED, 'topic refused'],
  [ErrorCode.GROUP_AUTHORIZATION_FAILED, 'group refused'],
  [ErrorCode.CLUSTER_AUTHORIZATION_FAILED, 'cluster refused'],
  [ErrorCode.TRANSACTIONAL_ID_AUTHORIZATION_FAILED, 'transactional id refused'],
  [ErrorCode.OPERATION_NOT_ATTEMPTED, 'not attempted'],
])
const NAME_FIELDS = [
  'name',
  'topic',
  'topicName',
  'groupId',
  'key',
  'transactionalId',
  'resourceName',
  'topicId',
]
const NOT_ASKED_FOR = -0x8000_0000

type Struct = Readonly<Record<string, unknown>>

/** @param labels the text to show for each topic id */
export function verdictOf(request: object, response: object, labels: ReadonlyMap<unknown, string>): string {
  const asked = JSON.stringify(request)
  /** Listings also have resources that other rows have made, so only these names are shown. */
  const labelOf = (text: unknown): string | undefined => {
    if (typeof text !== 'string') return undefined
    const label = labels.get(text) ?? text
    const isShown =
      asked.includes(`"${text}"`) || NAMES.some((name) => label === name || label === `id of ${name}`)
    return isShown && /^(id of )?(open|secret)/.test(label) ? label : undefined
  }
  const facts = new Map<string, Set<string>>()
  const visit = (struct: Struct, outer: string): void => {
    const names = NAME_FIELDS.map((field) => struct[field])
    const label = names.map(labelOf).find((each) => each !== undefined)
    const path = label === undefined ? outer : `${outer}/${label}`
    const isOtherTopic = label === undefined && 'topicAuthorizedOperations' in struct
    if (isOtherTopic) return
    const notes = [...(facts.get(path) ?? []), ...Object.entries(struct).flatMap(notesOf)]
    if (label !== undefined || notes.length > 0) facts.set(path, new Set(notes))
    for (const inner of Object.values(struct).flat()) if (isStruct(inner)) visit(inner, path)
  }
  visit(response as Struct, '')
  // If the whole request is refused, it does not matter whether the response repeats the request's names.
  const isAllRefused = [...(facts.get('') ?? [])].some((note) => note.endsWith('refused'))
  const lines = [...facts]
    .filter(([path]) => !isAllRefused || !asked.includes(`"${path.slice(1)}"`) || path === '')
    .map(([path, notes]) => `${path.slice(1)} ${[...notes].join(' + ')}`.trim())
  return lines.toSorted().join('; ') || 'nothing refused or named'
}

function notesOf([field, value]: [string, unknown]): string[] {
  if (/errorCode$/i.test(field) && REFUSALS.has(value))
    return [field === 'topicConfigErrorCode' ? 'without configs' : REFUSALS.get(value)!]
  if (field === 'nextCursor' && value !== null)
    return [`goes on at ${String((value as Struct)['topicName'])}`]
  if (!/authorizedOperations$/i.test(field) || value === NOT_ASKED_FOR) return []
  const operations = Object.entries(AclOperationCode).filter(([, code]) => ((value as number) >> code) & 1)
  return [`may ${operations.map(([name]) => name).join(',') || 'nothing'}`]
}

function isStruct(value: unknown): value is Struct {
  return typeof value === 'object' && value !== null && !(value instanceof Uint8Array)
}
