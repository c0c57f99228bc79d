/** Runs before each unit test file. These files share their process, so each leaves it as it found it. */
import assert from 'node:assert'
import { flushCompileCache, setSourceMapsSupport } from 'node:module'
import { afterAll, beforeAll, chai, vi } from 'vitest'
import './disk-platform.ts'
import './equal-bytes.ts'
import { WAIT_MS } from './time-limits.ts'

// Stripped types keep every position, so the search for source maps would only slow down each stack trace.
setSourceMapsSupport(false)

// Chai's proxies only catch misspelt properties, as in `to.be.ture`. Our matchers are calls, which fail anyway.
chai.config.useProxy = false

// Vitest kills its workers before Node saves the cache. The threads and processes that tests start need it at once.
beforeAll(() => flushCompileCache())

const countServers = (): number =>
  process.getActiveResourcesInfo().filter((kind) => kind === 'TCPServerWrap').length
const earlierServers = countServers()

afterAll(async () => {
  vi.useRealTimers().unstubAllEnvs().unstubAllGlobals().restoreAllMocks()
  // A node that goes on running slows all later files, and disturbs those that count calls of the file system.
  await vi.waitFor(
    () => assert(countServers() <= earlierServers, 'this file has left a server open'),
    WAIT_MS,
  )
})
