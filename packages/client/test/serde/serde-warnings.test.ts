import { expect, it } from 'vitest'
import { Warnings } from '../../src/observe/warnings.ts'
import { SerdeWarnings } from '../../src/serde/serde-warnings.ts'

it('reaches the other clients if the log of an ended client throws', () => {
  const logged = []
  const fail = () => {
    throw new Error('the process has ended')
  }
  const clients = [fail, (_, message) => logged.push(message)].map((warn) => new Warnings({ warn }))
  const warnings = new SerdeWarnings()
  for (const client of clients) warnings.reportTo(client)
  warnings.warn('one')
  warnings.warn('two')
  expect(logged).toEqual(['one', 'two'])
})
