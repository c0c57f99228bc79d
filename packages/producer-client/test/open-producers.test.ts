/** The warnings about producers that are not closed. */
import { afterEach, expect, it, vi } from 'vitest'
import { trackOpenProducer } from '../src/open-producers.ts'
import { Producer } from '../src/producer.ts'

afterEach(() => vi.restoreAllMocks())

it.each([
  ['stay open', () => ({}), false, 1],
  [
    'authenticate with tokens',
    () => ({ tls: true, sasl: { mechanism: 'oauthbearer', token: () => 't' } }),
    false,
    0,
  ],
  ['use TLS without a client certificate', () => ({ tls: true }), false, 1],
  ['are closed', () => ({}), true, 0],
  ['have different transactional ids', (index) => ({ transactionalId: `id-${index}` }), false, 0],
])(
  'many producers cause a warning only if they are alike and open: they %s',
  async (_name, optionsOf, closesEach, warningCount) => {
    const log = { debug() {}, info() {}, warn: vi.fn(), error() {} }
    const producers = []
    for (let index = 0; index < 55; index++) {
      producers.push(new Producer({ bootstrap: '127.0.0.1:9092', log, ...optionsOf(index) }))
      if (closesEach) await producers.at(-1).close()
    }
    await Promise.all(producers.map((producer) => producer.close()))
    expect(log.warn).toHaveBeenCalledTimes(warningCount)
  },
)

it('an exit causes a warning only if records are pending, and the last close removes the listener', () => {
  const before = process.listeners('exit')
  const pipeline = { hasPendingRecords: false }
  const onClosed = trackOpenProducer(pipeline, 'id', { warn() {} })
  const [onExit] = process.listeners('exit').filter((listener) => !before.includes(listener))
  const emit = vi.spyOn(process, 'emit').mockReturnValue(true)
  onExit(0)
  pipeline.hasPendingRecords = true
  onExit(0)
  expect(emit.mock.calls).toEqual([['warning', expect.objectContaining({ name: 'MillraceWarning' })]])
  onClosed()
  expect(process.listeners('exit')).toEqual(before)
})
