import { Cluster, type ClientOptions, type Logger } from '@millrace/client'
import { afterEach, describe, expect, it, vi } from 'vitest'

const bootstrap = '127.0.0.1:9092'

function open(options: Partial<ClientOptions> = {}): Cluster {
  return new Cluster({ bootstrap, allowAutoTopicCreation: false, ...options })
}

function logger(): Logger & { readonly lines: unknown[][] } {
  const lines: unknown[][] = []
  const at = (level: string) => (fields: object, message: string) => void lines.push([level, fields, message])
  return { lines, debug: at('debug'), info: at('info'), warn: at('warn'), error: at('error') }
}

afterEach(() => void vi.restoreAllMocks())

describe('warnings', () => {
  it('reach a logger once for each cause, and again after clear', () => {
    const log = logger()
    const { warnings } = open({ log })
    for (const cause of ['a', 'a', 'b']) warnings.warn(cause, `about ${cause}`, { cause })
    warnings.clear('a')
    for (const cause of ['a', 'b']) warnings.warn(cause, `about ${cause}`, { cause })
    expect(log.lines).toEqual(['a', 'b', 'a'].map((cause) => ['warn', { cause }, `about ${cause}`]))
  })

  it('reach the process once without a logger, whatever is cleared and however many clients there are', () => {
    const emit = vi.spyOn(process, 'emitWarning').mockImplementation(() => {})
    for (const { warnings } of [open(), open()]) {
      warnings.warn('outage', 'no broker')
      warnings.clear('outage')
      warnings.warn('outage', 'no broker')
    }
    expect(emit.mock.calls).toEqual([['no broker', { type: 'MillraceWarning' }]])
  })

  it('forget the oldest cause instead of growing', () => {
    const log = logger()
    const { warnings } = open({ log })
    for (let cause = 0; cause <= 1000; cause++) warnings.warn(String(cause), 'again')
    for (const cause of ['1000', '0']) warnings.warn(cause, cause)
    expect(log.lines.slice(1001)).toEqual([['warn', {}, '0']])
  })
})

describe('log', () => {
  it('is what the env writes to, with copies of errors where pino looks for them', () => {
    const log = logger()
    const cause = Object.assign(new Error('status 401'), { headers: 'secret' })
    const error = Object.assign(new TypeError('gone', { cause }), { body: 'secret' })
    open({ log }).env.log.child({ group: 'g' }).debug({ error }, 'failed')
    expect(log.lines).toEqual([['debug', { group: 'g', err: expect.any(Error) }, 'failed']])
    const { err } = log.lines[0]![1] as { readonly err: Error }
    expect(Object.getOwnPropertyNames(err).toSorted()).toEqual(['message', 'name', 'stack'])
    expect(err).toMatchObject({
      name: 'TypeError',
      message: 'gone',
      stack: expect.stringContaining('Caused by: Error: status 401'),
    })
  })

  it('is rejected when it is no logger', () => {
    expect(() => open({ log: true as never })).toThrow('log must be a logger with the methods debug, info')
  })
})
