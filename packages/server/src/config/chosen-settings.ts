/** Validates each setting, and keeps the one with the highest priority for each key. */
import { existsSync } from 'node:fs'
import { mistakenKeyProblem } from './foreign-keys.ts'
import { type KeyGuard, kafkaKeyRule, kafkaValueRule } from './kafka-keys.ts'
import { usesProtocol } from './listener-scopes.ts'
import { placeholderPasswordProblem, placeholderWarning } from './placeholders.ts'
import type { ReferenceResolver } from './reference-resolver.ts'
import { configTable, type ServerValues } from './server-config.ts'
import type { Setting } from './setting.ts'
import { strayCharacterProblem } from './stray-characters.ts'

export interface ResolvedSetting extends Setting {
  /** The original setting, before references such as `${file:…}` were resolved. */
  readonly written: Setting
  /** The files that were read to resolve the references in the value. */
  readonly files: readonly string[]
}

/** A Kafka key or value that Millrace does not support. */
interface UnsupportedSetting extends Setting {
  readonly rule: 'harmless' | KeyGuard
}

export interface ChosenSettings {
  /** The effective setting of each key, in ascending order of priority. */
  readonly used: readonly ResolvedSetting[]
  readonly foreign: readonly UnsupportedSetting[]
  readonly problems: readonly string[]
  readonly warnings: readonly string[]
}

/** @param settings in ascending order of priority @throws StartupError CONFIG_INVALID, CONFIG_UNREADABLE */
export async function chooseSettings(
  settings: readonly Setting[],
  references: ReferenceResolver,
): Promise<ChosenSettings> {
  const chosen = new Map<string, ResolvedSetting | UnsupportedSetting>()
  const problems: string[] = []
  for (const setting of settings) {
    const checked = await resolveSetting(setting, references)
    if (typeof checked === 'string') problems.push(`${setting.origin}: ${checked}`)
    else {
      // Delete the entry first, so that the map stays ordered by priority.
      chosen.delete(setting.key)
      chosen.set(setting.key, checked)
    }
  }
  const used = [...chosen.values()].filter((setting) => 'written' in setting)
  const foreign = [...chosen.values()].filter((setting) => 'rule' in setting)
  const warnings = used.flatMap(({ key, value, origin }) => {
    const warning = placeholderWarning(key, value, isSecret(key))
    return warning === null ? [] : `${origin}: ${warning}`
  })
  return { used, foreign, problems, warnings }
}

/** @returns one line for each Kafka setting that is unsafe to ignore, and for each secret in use that is a placeholder */
export function unsafeSettingProblems({ used, foreign }: ChosenSettings, values: ServerValues): string[] {
  const isSet = (wanted: string): boolean => used.some(({ key }) => key === wanted)
  const unhonoured = foreign.flatMap(({ key, value, origin, rule }) => {
    const problem = rule === 'harmless' || value.trim() === '' ? null : rule(value.trim(), { values, isSet })
    return problem === null ? [] : `${origin}: Millrace can't honour ${key}: ${problem}`
  })
  const guessable = used.flatMap(({ key, origin, written }) => {
    const problem =
      isSecret(key) && isSecretInUse(key, values) ? placeholderPasswordProblem(key, written.value) : null
    return problem === null ? [] : `${origin}: ${problem}`
  })
  return [...unhonoured, ...guessable]
}

function isSecretInUse(secretKey: string, values: ServerValues): boolean {
  if (/sasl\.(?:jaas|node)\.\w+$/.test(secretKey)) return usesProtocol('SASL', values)
  return /ssl\.(?:key|trust)/.test(secretKey) ? usesProtocol('SSL', values) : true
}

export function isSecret(key: string): boolean {
  return configTable.key(key)?.type === 'password'
}

/** Resolves a setting's references, and validates it. @returns an error message if the setting is invalid */
async function resolveSetting(
  written: Setting,
  references: ReferenceResolver,
): Promise<ResolvedSetting | UnsupportedSetting | string> {
  const { key } = written
  // Outside a properties file, a dotless key such as `port` is treated as a mistake, not as a legacy Kafka key.
  const isGuess = !key.includes('.') && written.isProperty !== true
  const keyRule = configTable.key(key) === undefined && !isGuess ? kafkaKeyRule(key) : null
  // Don't resolve the references of an ignored key. They may name files that exist only on the Kafka machines.
  if (keyRule === 'harmless') return { ...written, rule: keyRule }
  const { value, files } = await references.resolve(written)
  const setting = { ...written, value }
  const rule = keyRule ?? kafkaValueRule(key, value)
  if (rule !== null) return { ...setting, rule }
  const mistake = configTable.key(key) === undefined ? mistakenKeyProblem(key) : null
  const problem = mistake ?? configTable.validateEntry(key, value) ?? findTypingMistake(setting)
  return problem ?? { ...setting, written, files }
}

/** Checks a value for likely typing mistakes. Skips secrets, and a `log.dirs` that names an existing directory. */
function findTypingMistake(setting: Setting): string | null {
  if (isSecret(setting.key)) return null
  if (setting.key === 'log.dirs' && existsSync(setting.value)) return null
  return strayCharacterProblem(setting)
}
