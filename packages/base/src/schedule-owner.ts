/** The header that says who has scheduled a message. A Millrace broker sets it; with other brokers it is the producer's claim. */

export const SCHEDULE_OWNER_HEADER = 'millrace.schedule.owner'

/** The header's value, as JSON. */
export interface ScheduleOwner {
  /** Such as `User:shop`. */
  readonly principal: string
  /** Chooses among the user's quotas. */
  readonly clientId?: string | undefined
  /** The client's address. Set only if ACLs have let the client in, so that their absence means a revocation. */
  readonly host?: string | undefined
  /** Set if the client has used a stored password, so that its absence means a deletion. */
  readonly isStored?: true | undefined
  /** Set with `host`. Another cluster, which has a copy of the schedule, may never have had the user or its ACLs. */
  readonly clusterId?: string | undefined
}

/** @returns null if the header is missing or malformed */
export function parseScheduleOwner(header: string | null | undefined): ScheduleOwner | null {
  if (header === null || header === undefined) return null
  try {
    const { principal, clientId, host, isStored, clusterId } = JSON.parse(header) as Record<string, unknown>
    if (typeof principal !== 'string') return null
    return {
      principal,
      clientId: typeof clientId === 'string' ? clientId : undefined,
      host: typeof host === 'string' ? host : undefined,
      isStored: isStored === true ? true : undefined,
      clusterId: typeof clusterId === 'string' ? clusterId : undefined,
    }
  } catch {
    // Only a broker that does not set the header can have stored this, and its schedules need no owner.
    return null
  }
}

const HOLD_TEXTS = {
  quota: 'waits for its quota',
  'user-deleted': 'paused: the user was deleted',
  'not-authorized': 'paused: no ACL allows it',
  backlog: 'behind: other messages go first',
} as const

/** The owner for people, with the reason if its schedule waits. */
export function formatScheduleOwner(schedule: {
  readonly owner: string | null
  readonly heldBy: keyof typeof HOLD_TEXTS | null
}): string | null {
  const { owner, heldBy } = schedule
  return heldBy === null ? owner : `${owner ?? '-'} (${HOLD_TEXTS[heldBy]})`
}
