/** What the Helm chart knows of keys, alerts and metrics comes from their declarations. `pnpm docs:generate` copies it. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { type ConfigKey, describeValidValues } from '@millrace/base'
import { expect, it } from 'vitest'
import { topicConfigKeys } from '../../packages/metadata/src/config/topic-config-keys.ts'
import { configSections, configTable } from '../../packages/server/src/config/server-config.ts'
import { metricSections } from '../../packages/server/src/http/metrics/metric-table.ts'
import { alerts } from '../../packages/server/src/http/metrics/reference.ts'
import { root } from './sources.ts'

const FILES = join(root, 'docker/helm/files')

async function expectFile(name: string, entries: readonly (readonly [string, object])[]): Promise<void> {
  const lines = entries.map(([key, value]) => `${key}: ${JSON.stringify(value)}\n`)
  const header = '# Do not edit: `pnpm docs:generate` writes this file from the source.\n'
  await expect(header + lines.join('')).toMatchFileSnapshot(join(FILES, name))
}

function rulesOf(key: ConfigKey): object {
  const { type, min, max, values, scope, unit } = key
  return { type, min, max, values, scope, unit, valid: describeValidValues(key) || undefined }
}

it("the chart knows the servers' keys", () =>
  expectFile(
    'server-keys.yaml',
    configSections.flatMap(({ names }) =>
      names.map((name) => [name, rulesOf(configTable.key(name)!)] as const),
    ),
  ))

it("the chart knows the topics' keys", () =>
  expectFile(
    'topic-keys.yaml',
    Object.entries(topicConfigKeys).map(([name, key]) => [name, rulesOf(key)]),
  ))

it('the chart has the alerts of the reference', () =>
  expectFile(
    'alerts.yaml',
    alerts.map(({ name, ...alert }) => [name, alert]),
  ))

it("the chart's dashboard asks only for metrics and labels that exist", () => {
  const metrics = metricSections.flatMap((section) => Object.values(section.metrics))
  const queries = [...readFileSync(join(FILES, 'panels.yaml'), 'utf8').matchAll(/^ +query: (.*)/gm)]
  expect(queries.length).toBeGreaterThan(10)
  for (const [, query] of queries) {
    const names = query.match(/\b[a-z]+_\w+/g)!
    const used = metrics.filter(({ name }) => names.includes(name))
    expect(new Set(used.map(({ name }) => name))).toEqual(new Set(names))
    const labels = query.match(/\w+(?=!?=")|(?<=by \([\w, ]*)\w+/g) ?? []
    for (const { type, labels: known } of used)
      expect(['pod', type === 'summary' && 'quantile', ...known], query).toEqual(
        expect.arrayContaining(labels),
      )
  }
})
