import { execFileSync } from 'node:child_process'
import { describe, expect, it } from 'vitest'
import { apiOf } from '../../src/apis.ts'
import { loopsFor, plainLoops } from '../../src/schema/field-loops.ts'

const ODD = 'a "name"\n} that is no identifier'
const stepsOf = <F>(step: F) => ['first', ODD, 'last'].map((name) => ({ name, step }))
const struct = { first: 1, [ODD]: 2, last: 3 }

describe.for([
  ['plain', plainLoops],
  ['unrolled', loopsFor(apiOf('Fetch'))],
] as const)('%s loops', ([, loops]) => {
  it('read and write the fields in order', () => {
    const values: unknown[] = []
    loops.write(stepsOf((list: unknown[], value: unknown) => list.push(value)))(values, struct)
    expect(values).toEqual([1, 2, 3])
    const read = loops.read(stepsOf((list: unknown[]) => list.shift()))
    expect(Object.entries(read(values))).toEqual(Object.entries(struct))
  })

  it('convert between a struct and a part of an array', () => {
    const steps = stepsOf((value: unknown, missing: string) => value ?? missing)
    const values = ['head']
    loops.toArray(steps)(struct, 2, values, 1, '')
    expect(values).toEqual(['head', 1, 2])
    expect(loops.fromArray(steps)(values, 1, 'missing')).toEqual({ ...struct, last: 'missing' })
  })

  it('trim fields only at the end', () => {
    const count = loops.trimmedCount(stepsOf((value: unknown) => value === undefined))
    expect([{}, { first: 1 }, { [ODD]: 2 }, struct].map(count)).toEqual([0, 1, 2, 3])
  })
})

it('only frequent APIs are unrolled', () => {
  const apis = ['Produce', 'Fetch', 'BrokerHeartbeat', 'Metadata'] as const
  expect(apis.filter((api) => loopsFor(apiOf(api)) === plainLoops)).toEqual(['Metadata'])
})

it('the plain loops serve where code generation is forbidden', () => {
  const program = `
    import { loopsFor, plainLoops } from '${new URL('../../src/schema/field-loops.ts', import.meta.url).href}'
    process.stdout.write(String(loopsFor({ isFrequent: true }) === plainLoops))`
  const flags = ['--disallow-code-generation-from-strings', '--input-type=module', '--eval', program]
  expect(execFileSync(process.execPath, flags, { encoding: 'utf8' })).toBe('true')
})
