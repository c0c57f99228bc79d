import { expect, it } from 'vitest'
import { parseJsonBody } from '../src/request-fields.ts'

it('a body that is not UTF-8 is rejected, instead of being read with other characters', () => {
  expect(parseJsonBody(Buffer.from('"Zoë"'))).toBe('Zoë')
  expect(() => parseJsonBody(Buffer.from('"Zoë"', 'latin1'))).toThrow('not UTF-8')
})
