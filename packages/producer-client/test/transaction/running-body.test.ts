import { expect, it } from 'vitest'
import { RunningBody } from '../../src/transaction/running-body.ts'

it.each([undefined, null, 'text', { count: 1 }])(
  'a body that returns %j has ended at once',
  async (result) => {
    const body = new RunningBody()
    let later: Promise<boolean> | undefined
    const running = body.run(() => {
      later = Promise.resolve().then(() => body.isCaller)
      return result
    })
    expect([await later, await running]).toEqual([false, result])
  },
)

it('the late end of an abandoned body does not end the next one', async () => {
  const body = new RunningBody()
  const slow = Promise.withResolvers()
  const abandoned = body.run(() => slow.promise)
  body.end()
  const next = body.run(() => abandoned.then(() => body.isCaller))
  slow.resolve()
  expect([body.isCaller, await next]).toEqual([false, true])
})
