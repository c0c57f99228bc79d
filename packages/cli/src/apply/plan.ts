/** What `cluster apply` is going to do. Making a plan changes nothing. */
import type { Change as TopicChange } from '@millrace/operations/applications'

export interface Change {
  readonly kind: 'topic' | 'user' | 'acl'
  /** The topic, user or principal. */
  readonly name: string
  readonly text: string
}

/** Changes that one request makes. A step without changes is not run. */
export interface PlanStep {
  readonly changes: readonly Change[]
  /** Set if the step changes a topic that exists, and so may need --force. */
  readonly guarded?: TopicChange
  /** Whether the step succeeds only once every node enforces it. */
  readonly isRevocation?: boolean
  readonly run: () => Promise<unknown>
}

export interface Plan {
  /** The steps in execution order. */
  readonly steps: readonly PlanStep[]
  readonly warnings: readonly string[]
}
