/** Every place that states the release's number has that of packages/base/src/version.ts. */
import { globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { nodeClientEnv } from '../../packages/base/src/node/client-env.ts'
import { clientSoftware, VERSION } from '../../packages/base/src/version.ts'
import { root } from './sources.ts'

it.each([
  // The package kafkajs has the number of the library that it replaces.
  [['package.json', 'packages/!(kafkajs)/package.json'], /^ {2}"version": "(.*)"/gm],
  [['docker/helm/Chart.yaml'], /^(?:version|appVersion): (\S+)/gm],
  [['CHANGELOG.md'], /^[\s\S]*?\n## (\d\S*)/g],
  [
    ['README.md', '{docs,docker}/*.md', 'docs/{start,build,operate}/*.md'],
    /(?:millrace(?!-kafkajs)[a-z-]*[-:]|\btag[=:] ?)(\d+\.\d+\.\d+(?:-[a-z]+\.\d+)?)/g,
  ],
])('%s: the number is that of this release', (patterns, number) => {
  const stated = globSync(patterns, { cwd: root }).flatMap((file) =>
    Array.from(readFileSync(join(root, file), 'utf8').matchAll(number), ([, version]) => ({ file, version })),
  )
  expect(stated).not.toEqual([])
  expect(stated.filter(({ version }) => version !== VERSION)).toEqual([])
})

it('the security policy supports this minor version', () => {
  const policy = readFileSync(join(root, 'SECURITY.md'), 'utf8')
  expect(policy).toContain(`| ${VERSION.split('.', 2).join('.')}.x | yes |`)
})

it('clients report the number to brokers, but simulations do not depend on it', () => {
  expect(clientSoftware('millrace', nodeClientEnv()).clientSoftwareVersion).toBe(VERSION)
  expect(clientSoftware('millrace', {})).toEqual({
    clientSoftwareName: 'millrace',
    clientSoftwareVersion: '1',
  })
})
