/** Says which packages and pages the API reference has, and writes its index. */
import type { DeclarationReflection } from 'typedoc'

export interface ApiName {
  readonly reflection: DeclarationReflection
  /** Names of the packages that export it. */
  readonly exportedBy: readonly string[]
}

/** The packages that applications install. */
export const PACKAGES: readonly { folder: string; name: string }[] = [
  { folder: 'cli', name: 'millrace' },
  ...[
    'producer-client',
    'consumer-client',
    'client',
    'schemas',
    'postgres',
    'feed',
    'webhook',
    'testkit',
    'nestjs',
    'kafkajs',
  ].map((folder) => ({ folder, name: `@millrace/${folder}` })),
]

export const PAGES = {
  producer: ['Producer API', '`Producer`, its records and its transactions.'],
  consumer: ['Consumer API', '`Consumer`, messages, runs, pipelines, readers, tables and dead letters.'],
  admin: ['Admin API', '`Admin`, with the arguments and results of its methods.'],
  common: ['Common API', 'Typed topics, serdes, options, events and errors of all clients.'],
  schemas: ['Schemas API', '`SchemaRegistry`, and its serdes for Avro, Protobuf and JSON Schema.'],
  feed: ['Feed API', '`Feed`, which serves a topic to browsers.'],
  webhook: ['Webhook API', 'The handler that delivers messages to a URL.'],
  postgres: ['PostgreSQL API', '`Outbox`, its relay, and `once`.'],
  server: ['Server API', 'Servers and clusters in your own process.'],
  testkit: ['Testkit API', 'Clusters and simulations for tests.'],
  nestjs: ['NestJS API', 'The transport and the module for NestJS.'],
  kafkajs: [
    'kafkajs API',
    'The names of kafkajs. They mean the same, apart from [the differences](../../build/kafkajs.md).',
  ],
  'low-level': ['Low-level API', 'Connections, metadata and retries, from which the clients are built.'],
} satisfies Record<string, [title: string, about: string]>

/** @param file the package and file that declare a name */
export function pageOf(file: string, exportedBy: readonly string[]): keyof typeof PAGES {
  const folder = file.split('/')[1]!.replace('-client', '')
  if (['reader', 'handlers', 'streams'].includes(folder)) return 'consumer'
  if (folder === 'registry' || folder === 'schema-formats') return 'schemas'
  if (folder in PAGES) return folder as keyof typeof PAGES
  if (file.includes('/admin/')) return 'admin'
  return exportedBy.every((name) => name === '@millrace/client') ? 'low-level' : 'common'
}

export function indexPage(
  names: readonly ApiName[],
  urlOf: (reflection: DeclarationReflection) => string,
): string {
  const pages = Object.entries(PAGES).map(([name, [title, about]]) => `| [${title}](${name}.md) | ${about} |`)
  const sorted = names.toSorted((a, b) => a.reflection.name.localeCompare(b.reflection.name, 'en'))
  const packages = PACKAGES.map(({ name }) => {
    const own = sorted.filter(({ exportedBy }) => exportedBy.includes(name))
    return `## \`${name}\`\n\n${own.map(({ reflection }) => `[${reflection.name}](${urlOf(reflection)})`).join(' ·\n')}\n`
  })
  return `# API reference

| page | about |
|---|---|
${pages.join('\n')}

Below are the names of each package that [applications install](../../start/install.md). The other packages are their parts;
[the architecture](../../../ARCHITECTURE.md) describes those.

${packages.join('\n')}`
}
