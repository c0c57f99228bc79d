import { existsSync, mkdtempDisposableSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, expect, test, vi } from 'vitest'
import { ContainerLinks } from './container-links.ts'
import { hasNetworkNamespaces } from './machine-features.ts'

afterEach(() => void vi.unstubAllEnvs())

test.runIf(hasNetworkNamespaces)("a pid in this machine's own network is never entered", async () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'millrace-links-'))
  // The only nsenter on the PATH just leaves a mark.
  writeFileSync(join(folder.path, 'nsenter'), '#!/bin/sh\n: > "$0.called"', { mode: 0o755 })
  vi.stubEnv('PATH', folder.path)
  const links = new ContainerLinks()
  await expect(links.slow(process.pid)).rejects.toThrow('is not in a container')
  await links.heal()
  expect(existsSync(join(folder.path, 'nsenter.called'))).toBe(false)
})
