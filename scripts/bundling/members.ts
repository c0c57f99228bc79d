/** Removes members from compiled code and declarations. A parser finds them, because a member may span any number of lines. */
import { type ESTree, type ParseResult, parseSync, Visitor } from 'rolldown/utils'

/** A statement of a module, or a member of a class, an interface, an object type or an object. */
export interface Member {
  /** Undefined if the name is computed, and for statements. */
  readonly name: string | undefined
  /** The text of the block comment directly above it; empty if there is none. */
  readonly docstring: string
  /** Its range in the text, from the docstring to the separator. */
  readonly start: number
  readonly end: number
}

/** @param file its ending selects the language */
export function parsed(file: string, code: string): ParseResult {
  const result = parseSync(file, code)
  if (result.errors.length > 0) throw new Error(`${file} does not parse: ${result.errors[0]!.message}`)
  return result
}

/** @returns the members at every depth */
export function membersOf(file: string, code: string): Member[] {
  const { program, comments } = parsed(file, code)
  const nodes: ESTree.Node[] = [...program.body]
  const addBody = ({ body }: { body: ESTree.Node[] }): void => void nodes.push(...body)
  new Visitor({
    ClassBody: addBody,
    TSInterfaceBody: addBody,
    TSModuleBlock: addBody,
    TSTypeLiteral: ({ members }) => void nodes.push(...members),
    ObjectExpression: ({ properties }) => void nodes.push(...properties),
  }).visit(program)
  const nextToken = (from: number): number => code.length - code.slice(from).trimStart().length
  const docstrings = new Map(
    comments.filter(({ type }) => type === 'Block').map((comment) => [nextToken(comment.end), comment]),
  )
  return nodes.map((node) => {
    const docstring = docstrings.get(node.start)
    return {
      name:
        'computed' in node && 'key' in node && !node.computed && node.key.type === 'Identifier'
          ? node.key.name
          : undefined,
      docstring: docstring?.value ?? '',
      start: docstring?.start ?? node.start,
      end: code[node.end] === ',' ? node.end + 1 : node.end,
    }
  })
}

/** @param ranges they may be nested */
export function without(code: string, ranges: readonly { start: number; end: number }[]): string {
  let kept = ''
  let position = 0
  for (const { start, end } of ranges.toSorted((a, b) => a.start - b.start)) {
    kept += code.slice(position, start)
    position = Math.max(position, end)
  }
  return kept + code.slice(position)
}
