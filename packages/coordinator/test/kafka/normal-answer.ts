/** An answer with what differs from run to run replaced: member ids by numbers in the order in which they are seen. */
/** They begin with the client id or the group.instance.id. */
const GIVEN_OUT = /^(client|a)-/

export class Normalizer {
  readonly #names = new Map<string, string>()

  normal(answer: unknown): unknown {
    const named = JSON.stringify(answer, (key, value: unknown) => this.#normalValue(key, value))
    return JSON.parse(named, (key, value: unknown) =>
      NAMED.includes(key) ? inOrder(value as Named[]) : value,
    )
  }

  #normalValue(key: string, value: unknown): unknown {
    if (isBytes(value)) return Buffer.from(value.data).toString('latin1')
    // Tagged fields of our own, which are not sent while they have their default.
    if ((key === 'shareStarts' && value === null) || (key === 'isUncommitted' && value === false))
      return undefined
    // Only whether there is one: the words are anybody's own.
    if (key === 'errorMessage') return value === null ? null : 'text'
    if ((key === 'memberId' || key === 'leader') && typeof value === 'string' && GIVEN_OUT.test(value)) {
      const name = this.#names.get(value) ?? `member ${this.#names.size + 1}`
      this.#names.set(value, name)
      return name
    }
    return value
  }
}

const NAMED = ['groups', 'members']

interface Named {
  readonly groupId?: string
  readonly memberId?: string
}

/** Kafka's are in no order that means anything. */
function inOrder(values: readonly Named[]): readonly Named[] {
  const nameOf = ({ groupId, memberId }: Named) => groupId ?? memberId ?? ''
  return [...values].sort((a, b) => (nameOf(a) < nameOf(b) ? -1 : 1))
}

function isBytes(value: unknown): value is { readonly data: number[] } {
  return typeof value === 'object' && value !== null && 'type' in value && value.type === 'Buffer'
}
