/** Reads the earlier releases from the changelog's table. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { root } from '../rig/broker-process.ts'

export interface Release {
  readonly version: string
  readonly commit: string
  /** The changelog's sections on later versions, with each run of white space as one space. */
  readonly changesSince: string
}

/** @returns the newest first */
export function releases(): Release[] {
  const changelog = readFileSync(join(root, 'CHANGELOG.md'), 'utf8')
  return Array.from(changelog.matchAll(/^\| (\d+\.\d+\.\d+) \| `(\w+)` \|$/gm), ([, version, commit]) => ({
    version: version!,
    commit: commit!,
    changesSince: changelog.split(`\n## ${version}\n`)[0]!.replaceAll(/\s+/g, ' '),
  }))
}
