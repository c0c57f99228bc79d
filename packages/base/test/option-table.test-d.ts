import { expectTypeOf, it } from 'vitest'
import { applyDefaults, int, oneOf, type OptionTable, text } from '../src/option-table.ts'

it('returns only the options that have a default', () => {
  const options: { readonly concurrency?: number | undefined; readonly password?: string | undefined } = {}
  const values = applyDefaults({ concurrency: int(1, 9, 1), password: text() }, options)
  expectTypeOf(values).toEqualTypeOf<{ readonly concurrency: number }>()
})

it('lets the compiler compare a table with its interface', () => {
  type Table = OptionTable<{ readonly order?: 'key' | 'none' | undefined }>
  expectTypeOf({ order: oneOf(['key', 'none'], 'key') }).toExtend<Table>()
  expectTypeOf({}).not.toExtend<Table>()
  expectTypeOf({ order: oneOf(['key']) }).not.toExtend<Table>()
  expectTypeOf({ order: int(1, 2) }).not.toExtend<Table>()
  expectTypeOf({ order: text('any') }).not.toExtend<Table>()
})
