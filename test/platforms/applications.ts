/** Projects that have Millrace installed as on a given platform, with the files of `programs` in them. */
import { cpSync } from 'node:fs'
import { join } from 'node:path'
import { install } from '../rig/installed-packages.ts'
import type { Platform } from './platforms.ts'

/** These make npm choose the platform's own binaries of the optional dependencies. */
const NPM_FLAGS: Partial<Record<Platform, string>> = {
  wine: '--os=win32',
  arm64: '--cpu=arm64',
  musl: '--libc=musl',
}

/** Platforms with the same binaries share one project. */
export class Applications {
  readonly #parent: string
  readonly #packages: readonly string[]
  readonly #installed = new Set<string>()

  /** @param packages tarballs or URLs, and flags */
  constructor(parent: string, packages: readonly string[]) {
    this.#parent = parent
    this.#packages = packages
  }

  /** @returns the project's directory, which has a space and an accent in its path */
  async installedFor(platform: Platform): Promise<string> {
    const flag = NPM_FLAGS[platform]
    const directory = join(this.#parent, 'Zoë Müller', flag === undefined ? 'linux' : platform)
    if (this.#installed.has(directory)) return directory
    await install(directory, 'npm', [...this.#packages, '--prefer-offline', flag ?? '--os=linux'])
    cpSync(join(import.meta.dirname, 'programs'), directory, { recursive: true })
    this.#installed.add(directory)
    return directory
  }
}
