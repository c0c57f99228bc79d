/** Measures how long the oldest record has waited for upload. Record timestamps can't tell, because producers set them. */
export class UploadLag {
  /** The records between the previous sample and `endOffset` were first seen at `atMs`. */
  #samples: { readonly endOffset: number; readonly atMs: number }[] = []

  /** @returns how many milliseconds the oldest record has waited for upload; 0 if all are uploaded */
  sampleLagMs(nowMs: number, uploadedEndOffset: number, logEndOffset: number): number {
    const samples = this.#samples
    while (samples.length > 0 && samples[0]!.endOffset <= uploadedEndOffset) samples.shift()
    if (logEndOffset > (samples.at(-1)?.endOffset ?? uploadedEndOffset))
      samples.push({ endOffset: logEndOffset, atMs: nowMs })
    if (samples.length === SAMPLES_MAX)
      this.#samples = samples.flatMap(({ endOffset }, at) =>
        at % 2 === 0 ? [] : { ...samples[at - 1]!, endOffset },
      )
    return samples.length === 0 ? 0 : nowMs - samples[0]!.atMs
  }
}

/** When there are this many samples, adjacent pairs are merged. */
const SAMPLES_MAX = 32
