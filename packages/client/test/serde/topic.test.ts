import { topic } from '@millrace/client'
import { expect, it } from 'vitest'

it('a topic has its name, and bytes where no serde is given', () => {
  expect(topic('flights').name).toBe('flights')
  expect(topic('flights').value.decode(null)).toBeNull()
})
