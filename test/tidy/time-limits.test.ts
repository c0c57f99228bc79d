/** Tests take their time limits from test/rig/time-limits.ts, and are never retried. */
import { parseAst } from 'rolldown/parseAst'
import { type ESTree, Visitor } from 'rolldown/utils'
import { expect, it } from 'vitest'
import { packages, sourcesBelow } from './sources.ts'

/** Benchmarks, projects that run outside the checkout, and programs that pass kafkajs's own option `timeout`. */
const EXEMPT = /^test.(bench|integration.packed-|kafkajs.programs)/
/** Parsing every file would take seconds. */
const SUSPECT = /vi\.wait|\btimeout:|\{ retry: \d|^ {0,4}(\}, [\dA-Z_]+\)|([\d_]{4,}|\w+_MS),)$/m
const RUNNER = /^(it|test|describe|(before|after)(All|Each))\b/
const WAIT = /^vi\s*\.wait(For|Until)$/

/** @returns the code of each limit that is a number of the file's own, of each missing limit, and of each retry */
function violationsIn(text: string): string[] {
  if (!SUSPECT.test(text)) return []
  const found: string[] = []
  const codeOf = ({ start, end }: ESTree.Span): string => text.slice(start, end)
  const numbers = new Set(Array.from(text.matchAll(/const (\w+) = \d/g), ([, name]) => name))
  // 0 is no limit, which suits synchronous runs over any number of seeds.
  const isNumber = (code: string): boolean => /^[1-9]/.test(code) || numbers.has(code)
  new Visitor({
    CallExpression(call) {
      const [callee, args] = [codeOf(call.callee), call.arguments.slice(1).map(codeOf)]
      if (!RUNNER.test(callee) && !WAIT.test(callee)) return
      found.push(...args.filter((arg) => isNumber(arg) || /^\{[^]*\bretry:/.test(arg)))
      // Vitest's default for these is one second, and can't be configured.
      if (WAIT.test(callee) && /^(\{ interval: \w+ \})?$/.test(args[0] ?? '')) found.push(callee)
    },
    ObjectExpression({ properties }) {
      const fields = properties.map(codeOf)
      // The options of our commands have a `timeout` too.
      if (fields.some((field) => field.startsWith('bootstrap'))) return
      found.push(...fields.filter((field) => isNumber(/^timeout: (.*)/.exec(field)?.[1] ?? '')))
    },
  }).visit(parseAst(text, { lang: 'ts' }))
  return found
}

it.each([
  "it('a', () => {\n}, 5000)",
  'const LIMIT_MS = 9\nbeforeAll(() => {\n}, LIMIT_MS)',
  "it.each([])('a', { retry: 2 }, run)",
  'expect.poll(read, { timeout: 60_000 })',
  'vi.waitFor(check)',
  'vi.waitUntil(check, { interval: 5 })',
])('the rule rejects %j', (text) => expect(violationsIn(text)).toHaveLength(1))

it('no test has a time limit of its own, or a retry', () => {
  const sources = ['test', ...packages.map(({ folder }) => `packages/${folder}/test`)].flatMap(sourcesBelow)
  const found = sources
    .filter(({ path }) => !EXEMPT.test(path))
    .flatMap(({ path, text }) => violationsIn(text).map((code) => `${path}: ${code}`))
  expect(found, 'tests, hooks and expect.poll need no limit; elsewhere, pass WAIT_MS').toEqual([])
})
