import semver from 'semver'
import { expect, it } from 'vitest'
import { registryManifest } from './registry-manifest.ts'

const NET = { name: '@millrace/net', version: '0.6.0' }
const ORIGIN = { release: '0.6.0', directory: 'packages/net', repository: undefined }

it('names no repository unless it is given one', () => {
  expect(registryManifest(NET, ORIGIN)).toStrictEqual(NET)
})

it.each(['', '/', '.git'])("names the repository, whose address ends in '%s', as npm does", (ending) => {
  expect(registryManifest(NET, { ...ORIGIN, repository: `https://git.example/a/b${ending}` })).toEqual({
    ...NET,
    repository: { type: 'git', url: 'git+https://git.example/a/b.git', directory: 'packages/net' },
  })
})

it('each release gives the kafkajs package a higher version, in the range of kafkajs 2.2.4', () => {
  const versions = ['0.6.0', '0.6.1', '0.7.0-rc.1', '0.7.0', '0.10.0', '1.0.0'].map(
    (release) =>
      registryManifest({ name: '@millrace/kafkajs', version: '2.2.4' }, { ...ORIGIN, release }).version,
  )
  expect(versions).toEqual(['2.2.6000', '2.2.6001', '2.2.7000-rc.1', '2.2.7000', '2.2.10000', '2.2.1000000'])
  expect(versions.filter((version) => !semver.satisfies(version, '~2.2.4'))).toEqual(['2.2.7000-rc.1'])
})
