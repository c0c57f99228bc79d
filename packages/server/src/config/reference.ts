/** Generates `docs/reference/config.md` from the key declarations, so that it is never out of date. */
import { type ConfigKey, describeValidValues, formatConfigValue, NO_LIMIT } from '@millrace/base'
import { toVariableName } from './environment.ts'
import { aliasesOf, configSections, configTable } from './server-config.ts'

const NO_LIMIT_TEXT = formatConfigValue({ type: 'long' } as ConfigKey, NO_LIMIT)

const PREFIXES = { listener: 'listener.name.NAME.', mechanism: 'listener.name.NAME.MECHANISM.' }

/** Maps section titles to the manual's headings. The titles can't be renamed, because they are part of the JSON output. */
const HEADINGS = new Map([
  ['The bucket', 'Object storage'],
  ['Logins', 'Authentication'],
  ['Permissions', 'Authorization'],
])

/** A machine-readable description of one key, as `millrace config docs --output json` prints it. */
export interface ConfigKeyDescription {
  readonly name: string
  readonly section: string
  readonly type: string
  readonly unit: string | null
  /** The default value as text; null if the key has no default. */
  readonly default: string | null
  readonly valid: string
  readonly environmentVariable: string
  readonly aliases: readonly string[]
  /** Whether IncrementalAlterConfigs changes it without a restart. */
  readonly dynamic: boolean
  readonly text: string
  /** The `listener.name.…` prefix, if the key can be set per listener. */
  readonly prefix?: string
}

export function describeConfigKeys(): ConfigKeyDescription[] {
  return configSections.flatMap(({ title, names }) =>
    names.map((name) => {
      const key = configTable.key(name)!
      return {
        name,
        section: title,
        type: key.type,
        unit: key.unit ?? null,
        default: formatConfigValue(key, key.default),
        valid: describeValidValues(key),
        environmentVariable: toVariableName(name),
        aliases: aliasesOf(name),
        dynamic: key.update === 'dynamic',
        text: key.text,
        ...(key.scope !== undefined && { prefix: PREFIXES[key.scope] }),
      }
    }),
  )
}

export function configReference(): string {
  const keys = describeConfigKeys()
  const sections = configSections.map(({ title, intro }) => {
    const entries = keys.filter(({ section }) => section === title)
    return `## ${HEADINGS.get(title) ?? title}\n\n${intro}\n\n${entries.map(renderKeyEntry).join('\n')}`
  })
  return `${INTRODUCTION}\n${sections.join('\n')}`
}

const INTRODUCTION = `# Configuration of a broker

<!-- Do not edit: \`pnpm docs:generate\` writes this page from the source. -->

No key is required, so \`millrace broker\` runs without any. You can set a key in three places, highest priority first:

1. flags: \`--set log.retention.ms=3600000\`, and short forms such as \`--listen\`, \`--data\`, \`--flush\`;
2. environment variables: \`MILLRACE_LOG_RETENTION_MS=3600000\`;
3. a file: Kafka's \`--config server.properties\`, or \`--config millrace.yaml\` with keys written flat or nested:

   \`\`\`yaml
   listeners: PLAINTEXT://127.0.0.1:9092
   log:
     dirs: /var/lib/millrace
     retention.ms: 3600000
   \`\`\`

Names and meanings are Apache Kafka's; keys of our own are marked *(ours)*. The broker refuses to start with an unknown key or
a bad value, and says where you set it. It also rejects quotation marks and unusual spaces that would become part of a value,
and files that are neither UTF-8 nor UTF-16. Otherwise it could misread a directory's name and start with a new, empty directory.

Kafka's other keys are ignored and named in one warning, unless they
[protect something](../operate/security.md#keys-that-prevent-startup). In a \`.properties\` file, so are the keys of plugins: unknown
keys that are not near a known one, and don't concern security. \`millrace config check --config FILE\` prints the resulting configuration without starting anything.

The Docker image also reads [the \`KAFKA_…\` variables of \`apache/kafka\`](../../docker/README.md#in-place-of-apachekafka).

Keep secrets out of the file with a reference: \`\${env:NAME}\`, \`\${file:PATH}\` for a whole file, or \`\${file:PATH:KEY}\` for one
key of a \`.properties\` file. The values of keys of type \`password\` are never shown.
`

function renderKeyEntry({
  name,
  type,
  unit,
  default: value,
  valid,
  aliases,
  dynamic,
  text,
  prefix,
}: ConfigKeyDescription): string {
  const attributes = [
    `type: ${type}${unit === null ? '' : ` (${unit})`}`,
    `default: ${formatDefault(value)}`,
    ...(valid === '' ? [] : [`valid: ${valid}`]),
    ...(aliases.length === 0 ? [] : [`also: ${aliases.map((alias) => `\`${alias}\``).join(', ')}`]),
    ...(prefix === undefined ? [] : [`for one listener: prefix \`${prefix}\``]),
    ...(dynamic ? ['changes without a restart'] : []),
  ]
  return `### \`${name}\`\n\n${text.replace(/\(ours([^)]*)\)$/, '*(ours$1)*')}\n\n${attributes.join(' · ')}\n`
}

function formatDefault(value: string | null): string {
  if (value === null) return 'not set'
  if (value === '') return 'empty'
  return value === NO_LIMIT_TEXT ? 'no limit' : `\`${value}\``
}
