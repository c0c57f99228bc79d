/**
 * Divides the cases of a test between the tiers. The first tier runs enough to show each behaviour once. `pnpm test --long`
 * runs the tests that have the tag `volume`, with all cases. `FULL_VOLUME=1` does that by hand.
 *
 * A test that takes a number or a sample from here needs the tag: as its option `{ tags: 'volume' }`, or from a comment
 * `@module-tag volume` in its file. The functions that declare tests add the tag themselves.
 */
import { describe, test, type TestFunction, TestRunner } from 'vitest'

const TAG = 'volume'
const isFullVolume = process.env['FULL_VOLUME'] === '1'

type Declare = (title: string, body: (...values: never[]) => unknown) => void

/** @returns the number of runs, seeds or steps for this tier */
export function runs(full: number, quick: number): number {
  requireTag()
  return isFullVolume ? full : quick
}

/** @returns all cases, or in the first tier `quick` of them, evenly spaced from the first to the last */
export function sample<Case>(cases: readonly Case[], quick: number): readonly Case[] {
  requireTag()
  return isFullVolume ? cases : spacedIndexes(cases.length, quick).map((index) => cases[index]!)
}

/** @returns the step of a sweep over bytes or crash points: 1, or in the first tier `quick`. A prime avoids regular patterns */
export function stride(quick: number): number {
  return runs(1, quick)
}

/** Declares a test of the long tier that has no small form: it exceeds a large limit, keeps up a load, or waits long. */
export function volumeTest(title: string, body: TestFunction): void {
  if (isFullVolume) test(title, { tags: TAG }, body)
}

/** Like `test.each`. The first tier runs `quick` of the cases, spaced as by `sample`, and the long tier runs the others. */
export function sampledTests(quick: number, cases: readonly unknown[]): Declare {
  return divided(test, cases, quick)
}

/** Like `describe.each`, and divides the cases as `sampledTests` does. */
export function sampledSuites(quick: number, cases: readonly unknown[]): Declare {
  return divided(describe, cases, quick)
}

function divided(kind: typeof test | typeof describe, cases: readonly unknown[], quick: number): Declare {
  const indexes = spacedIndexes(cases.length, quick)
  return (title, body) => {
    kind.each(cases.filter((_, index) => indexes.includes(index)))(title, body)
    if (isFullVolume)
      kind.each(cases.filter((_, index) => !indexes.includes(index)))(title, { tags: TAG }, body)
  }
}

function spacedIndexes(length: number, count: number): number[] {
  const step = Math.max(1, (length - 1) / Math.max(1, count - 1))
  return Array.from({ length: Math.min(length, count) }, (_, index) => Math.round(index * step))
}

/** Without the tag, no tier would run the full number. */
function requireTag(): void {
  const collector = TestRunner.getCurrentSuite()
  const { tags = [] } = TestRunner.getCurrentTest() ?? collector.suite ?? collector.file
  if (!tags.includes(TAG))
    throw new Error(`this test or its file needs the tag '${TAG}': see test/rig/volume.ts`)
}
