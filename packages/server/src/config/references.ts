/**
 * Replaces Kafka's references (KIP-297, KIP-421) in values: `${env:NAME}`, `${file:PATH:KEY}` and `${dir:FOLDER:FILE}`.
 * `${file:PATH}`, for a whole file, is ours. Messages never quote what a reference stands for.
 */
import { join } from 'node:path'
import { withoutMark } from '@millrace/base'
import { StartupError } from '../startup/startup-error.ts'
import { configText, readConfigFile } from './config-file.ts'
import type { Environment } from './environment.ts'
import { propertiesSettings } from './properties-file.ts'
import type { Setting } from './setting.ts'

type Provider = 'env' | 'file' | 'dir'

const REFERENCE = /\$\{([\w.-]+):([^}]*)\}/g
const BY_CLASS: ReadonlyMap<string, Provider> = new Map([
  ['EnvVarConfigProvider', 'env'],
  ['FileConfigProvider', 'file'],
  ['DirectoryConfigProvider', 'dir'],
])

/** Whether the key only sets up Kafka's providers. */
export function isProviderKey(key: string): boolean {
  return /^config\.providers(?:\.|$)/.test(key)
}

export class References {
  readonly #environment: Environment
  readonly #providers = new Map<string, Provider | undefined>(
    [...BY_CLASS.values()].map((name) => [name, name]),
  )

  /** @param settings of all sources; `config.providers.NAME.class` gives a provider another name */
  constructor(settings: readonly Setting[], environment: Environment) {
    this.#environment = environment
    for (const { key, value } of settings) {
      const name = /^config\.providers\.(.+)\.class$/.exec(key)?.[1]
      if (name !== undefined) this.#providers.set(name, BY_CLASS.get(value.trim().split('.').at(-1)!))
    }
  }

  /**
   * @returns the value without references, and the files that they named
   * @throws StartupError CONFIG_INVALID, CONFIG_UNREADABLE
   */
  async resolve({ key, value, origin }: Setting): Promise<{ value: string; files: string[] }> {
    const files: string[] = []
    const texts: string[] = []
    for (const [, name = '', target = ''] of value.matchAll(REFERENCE))
      texts.push(await this.#lookUp(name, target, `${origin}: ${key} refers to`, files))
    return { value: value.replaceAll(REFERENCE, () => texts.shift()!), files }
  }

  async #lookUp(name: string, target: string, subject: string, files: string[]): Promise<string> {
    const refuse = (problem: string): never => {
      throw new StartupError('CONFIG_INVALID', `${subject} ${problem}`)
    }
    const provider =
      this.#providers.get(name) ??
      refuse('an unknown provider: use ${env:NAME} or ${file:PATH}. There is no ${NAME:-default}')
    if (provider === 'env')
      return withoutMark(this.#environment[target] ?? refuse(`the variable ${target}, which is not set`))
    // The colon of a Windows drive is followed by a slash, so it does not count.
    const [, path = target, entry] = /^(.*):([^/\\]+)$/.exec(target) ?? []
    const file = provider === 'dir' && entry !== undefined ? join(path, entry) : path
    const bytes = readConfigFile(file, `${subject} the file ${file}, which`)
    files.push(file)
    if (provider === 'dir' || entry === undefined) {
      const text = configText(bytes, file, { mayBeLatin1: true }).trim()
      return text === '' ? refuse(`the file ${file}, which is empty`) : text
    }
    const found = (await propertiesSettings(file, bytes)).findLast(({ key }) => key === entry)
    return found?.value ?? refuse(`the key ${entry}, which is not in ${file}`)
  }
}
