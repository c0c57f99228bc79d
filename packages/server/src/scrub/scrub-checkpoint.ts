/**
 * The file `scrub-checkpoint`, from which a pass resumes after a restart. It is overwritten in place and never synced, so
 * that it doesn't delay producers' flushes. If it is lost or corrupt, the pass starts over.
 */
import { crc32c, type Env, type Offset } from '@millrace/base'
import { catchDiskError, readFile, withFile, writeFully } from '@millrace/storage'

/** How far a scrub pass has got. A pass checks partitions in order of topic id, then partition index. */
export interface ScrubPosition {
  readonly topicId: string
  readonly partition: number
  readonly offset: Offset
  /**
   * The log end offset at the time when the pass reached this log. Scrubbing stops at this offset, so that it finishes even if
   * producers keep appending.
   */
  readonly endOffset: Offset
}

export interface ScrubCheckpointState {
  /** Where the current scrub pass resumes; null if no pass is in progress. */
  readonly position: ScrubPosition | null
  /** The wall time of the last complete pass. It is only reported, and schedules nothing. */
  readonly completedAtMs: number | null
}

const EMPTY_CHECKPOINT: ScrubCheckpointState = { position: null, completedAtMs: null }
const VERSION = 0
/** The content is padded, so that the file never has to be truncated. */
const FILE_BYTES = 256

export class ScrubCheckpoint {
  readonly #env: Pick<Env, 'disk' | 'log'>
  readonly #path: string
  #isFailing = false

  constructor(env: Pick<Env, 'disk' | 'log'>, dataDirectory: string) {
    this.#env = env
    this.#path = `${dataDirectory}/scrub-checkpoint`
  }

  read(): ScrubCheckpointState {
    let text: string | undefined
    const error = catchDiskError(() => (text = readFile(this.#env.disk, this.#path)?.toString()))
    if (error === null && text === undefined) return EMPTY_CHECKPOINT
    const [header, json = ''] = (text ?? '').split('\n')
    if (header === checksumHeader(json) && json !== '') return JSON.parse(json) as ScrubCheckpointState
    this.#env.log.info(
      { path: this.#path, error },
      'the scrub checkpoint is unreadable, so the scrubber starts over',
    )
    return EMPTY_CHECKPOINT
  }

  /** Saves the checkpoint. A write error is only logged, because scrubbing must continue on a failing disk. */
  write(saved: ScrubCheckpointState): void {
    const { disk, log } = this.#env
    const json = JSON.stringify(saved)
    const content = Buffer.from(`${checksumHeader(json)}\n${json}\n`.padEnd(FILE_BYTES))
    const error = catchDiskError(() =>
      withFile(disk, this.#path, 'create', (file) => writeFully(disk, file, this.#path, content, 0)),
    )
    if (error !== null && !this.#isFailing) log.warn({ error }, 'the scrub checkpoint could not be written')
    this.#isFailing = error !== null
  }
}

function checksumHeader(json: string): string {
  return `${VERSION} ${crc32c(Buffer.from(json))}`
}
