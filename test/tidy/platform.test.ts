import { expect, it } from 'vitest'
import { packages, sourcesOf } from './sources.ts'

const PLATFORM_TESTS: readonly RegExp[] = [
  /\bprocess\.(platform|arch)\b/,
  // Messages may name Node's version.
  /\bprocess\.versions\b(?!\.node\b)/,
  /\b(platform|arch|versions)\b.*\} (= process\b|from 'node:(os|process)')/,
  /\bos\.(platform|type|arch)\(/,
  /['"`]\/(proc|sys)\//,
]
const ALLOWED: ReadonlySet<string> = new Set([
  'packages/base/src/node/platform.ts',
  // `base` imports this package, so it can't import `base`.
  'packages/credentials/src/node/key-store/trust-anchors.ts',
])

it('only the platform module knows the operating system and the runtime', () => {
  const found = packages
    .flatMap(({ folder }) => sourcesOf(folder))
    .filter(({ path }) => !ALLOWED.has(path))
    .flatMap(({ path, lines }) =>
      lines
        .filter((line) => !/^\s*(\/\/|\/?\*)/.test(line) && PLATFORM_TESTS.some((test) => test.test(line)))
        .map((line) => `${path}: ${line.trim()}`),
    )
  expect(found, 'add a capability to packages/base/src/node/platform.ts').toEqual([])
})
