/** The versions of npm with which Millrace must install and publish, whichever one the machine has. */
import { execFileSync } from 'node:child_process'
import { join } from 'node:path'
import { cached } from '../platforms/downloads.ts'
import { npmEnv } from './installed-packages.ts'

export const NPM_11 = '11.19.1'
export const NPM_12 = '12.2.3'

/** Downloads that version once. @returns a PATH on which `npm` and `npx` have the version */
export function pathWithNpm(version: string): string {
  const installed = cached(`npm-${version}`, (directory) => {
    execFileSync('npm', ['install', '--prefix', directory, `npm@${version}`], { env: npmEnv, stdio: 'pipe' })
  })
  return `${join(installed, 'node_modules/.bin')}:${npmEnv.PATH}`
}
