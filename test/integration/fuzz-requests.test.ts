/** Known seeds of the request fuzzer. `pnpm fuzz --minutes 20` tries fresh ones. */
import { expect, it } from 'vitest'
import { fuzzRequests } from '../fuzz/requests/fuzz-requests.ts'

it.each([4])(
  'no extreme request of seed %i ends a node, holds it up, or costs much more than its size',
  async (seed) => {
    const { requests, answered, findings } = await fuzzRequests(seed, { entriesMax: 20_000 })
    expect(findings).toEqual([])
    // Otherwise the requests would not reach their handlers.
    expect(answered).toBeGreaterThan(requests / 2)
  },
)
