/**
 * Sets how many cases a property test, model test or sweep runs. The first tier runs enough to show each behaviour once.
 * `pnpm test --long` runs every test file that imports this module again, with all cases. `FULL_VOLUME=1` does that by hand.
 */
import { test, type TestFunction } from 'vitest'

const isFullVolume = process.env['FULL_VOLUME'] === '1'

/** @returns the number of runs, seeds or steps for this tier */
export function runs(full: number, quick: number): number {
  return isFullVolume ? full : quick
}

/** @returns all cases, or in the first tier `quick` of them, evenly spaced from the first to the last */
export function sample<Case>(cases: readonly Case[], quick: number): readonly Case[] {
  if (isFullVolume || cases.length <= quick) return cases
  const step = (cases.length - 1) / Math.max(1, quick - 1)
  return Array.from({ length: quick }, (_, index) => cases[Math.round(index * step)]!)
}

/** @returns the step of a sweep over bytes or crash points: 1, or in the first tier `quick`. A prime avoids regular patterns */
export function stride(quick: number): number {
  return isFullVolume ? 1 : quick
}

/** Declares a test of the long tier that has no small form: it exceeds a large limit, keeps up a load, or waits long. */
export function volumeTest(title: string, body: TestFunction): void {
  if (isFullVolume) test(title, body)
}
