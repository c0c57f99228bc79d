import { expect, it } from 'vitest'
import { withoutUnpublished } from './types.ts'

const published = (code) => withoutUnpublished(code, 'index.d.ts').replaceAll(/\s+/g, ' ').trim()

it.each([
  ['one line', 'hide(): void;'],
  ['several lines', 'constructor(topic: string | {\n  readonly name: string;\n});'],
  ['a docstring inside', 'hide(options: {\n  /** Größe 📦. @unpublished */\n  size: number;\n}): void;'],
  ['no semicolon', 'hide: number'],
])('an unpublished member with %s is removed, and its neighbours stay', (_, member) => {
  const code = `declare class A {\n/** É📦. */\na(): void;\n/** @unpublished */\n${member}\n/** B. */\nb(): void;\n}`
  expect(published(code)).toBe('declare class A { /** É📦. */ a(): void; /** B. */ b(): void; }')
})

it('statements, and members of interfaces and object types, can be unpublished', () => {
  const code = `/** @unpublished */ export declare function hide(): void;
    interface A { /** @unpublished */ hide: 1; b: { /** @unpublished */ hide: 1, c: 2 } }`
  expect(published(code)).toBe('interface A { b: { c: 2 } }')
})

it('a tag that marks no member is an error', () => {
  expect(() => published('declare function f(/** @unpublished */ a: 1): void;')).toThrow('index.d.ts has')
})
