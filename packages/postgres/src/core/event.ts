/** The inputs of `RelayCore`. Each is the result of the previous effect. */
import type { Checkpoint } from './checkpoint.ts'

export interface Failure {
  /** For the dead-letter table. */
  readonly text: string
  /**
   * `row`: the brokers reject a row's content. `topic`: they reject all rows of a topic, which is missing or forbidden. `other`: the
   * rows are not to blame, and the effect may have happened.
   */
  readonly blame: 'row' | 'topic' | 'other'
}

export type RelayEvent<Row> =
  | { readonly kind: 'fenced'; readonly markerOffset: number }
  | { readonly kind: 'checkpoint-read'; readonly checkpoint: Checkpoint | null }
  | { readonly kind: 'rows-read'; readonly rows: readonly Row[] }
  /** `nextRows` is empty unless the driver has read ahead. */
  | { readonly kind: 'published'; readonly nextRows: readonly Row[] }
  | { readonly kind: 'deleted'; readonly count: number }
  | { readonly kind: 'waited' }
  | { readonly kind: 'failed'; readonly failure: Failure }
