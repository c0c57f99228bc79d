/**
 * Scenarios of test/scenario/writers: commands above a line of dashes, the states and the clock's writers below. `UPDATE=1`
 * rewrites the recorded part. Times are in seconds.
 */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { InputClock, NEW_CLOCK } from '../../src/core/input-clock.ts'
import { WriterStates } from '../../src/core/writer-state.ts'

const directory = join(import.meta.dirname, '../../../../test/scenario/writers')

function createDriver() {
  const clock = new InputClock(NEW_CLOCK, { idleMs: 10_000, ignoresDelay: false }, 0)
  const states = new WriterStates(clock)
  const run = { newestMs: -Infinity, presentMs: -Infinity }
  const topic = { newestMs: -Infinity, hasProducers: false, provenWriters: new Set() }
  const progress = { monoMs: 0, readOffset: 0, endOffset: 0, isCaughtUp: true }
  const show = (group, warning) =>
    `${group} is ${states.stateOf(group)}; the clock waits for ${clock.writers.map((each) => each.group).join() || 'nobody'}${warning ? `; warning: ${warning}` : ''}`
  const commits = (group, kind, ...options) => {
    const {
      members,
      finished = Infinity,
      watermark,
    } = Object.fromEntries(options.map((each) => each.split('=')))
    const finding = { kind, hasMembers: members === 'yes', finishedMs: 1000 * finished }
    const warning = states.onFinding(group, finding, progress, run, topic)
    if (watermark !== undefined) clock.findWriter(group)?.onRecord(Infinity, 1000 * watermark, 0)
    return show(group, warning)
  }
  return {
    commits,
    /** Repeats `commits` every second. */
    for(seconds, _commits, ...words) {
      let shown
      for (let left = seconds; left > 0; left--) {
        progress.monoMs += 1000
        shown = commits(...words)
      }
      return shown
    },
    /** The run's newest record, from a `producer` or a `run` of this topic, or from `elsewhere`. */
    newest(seconds, _from, source) {
      run.newestMs = run.presentMs = 1000 * seconds
      if (source !== 'elsewhere') topic.newestMs = run.newestMs
      topic.hasProducers ||= source === 'producer'
    },
    'seen-in-other-partition': (group) => void topic.provenWriters.add(group),
    wait: (seconds) => void (progress.monoMs += 1000 * seconds),
    read(offset, _of, end) {
      Object.assign(progress, { readOffset: +offset, endOffset: +end, isCaughtUp: offset === end })
    },
    records(group, count, how) {
      const stamp = { group, writerTimeMs: 0, watermarkMs: 0, groupWatermarkMs: 0 }
      for (let left = count; left > 0 && !states.countsAsProducer(group); left--) {
        states.onRecord(group, how === 'far-behind')
        clock.onWriterRecord(0, 0, stamp, progress.monoMs)
      }
      return show(group)
    },
  }
}

for (const file of readdirSync(directory)) {
  const path = join(directory, file)
  const [script, recorded] = readFileSync(path, 'utf8').split('\n----\n')
  const lines = script.split('\n')

  test(lines[0].slice(2), () => {
    const driver = createDriver()
    const output = lines
      .filter((line) => line !== '' && !line.startsWith('#'))
      .flatMap((line) => {
        const [command, ...words] = line.split(' ')
        return [`> ${line}`, driver[command](...words) ?? []].flat()
      })
    const text = `${output.join('\n')}\n`
    if (process.env['UPDATE'] === '1') writeFileSync(path, `${script}\n----\n${text}`)
    else expect(text).toBe(recorded)
  })
}
