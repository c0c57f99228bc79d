/**
 * A small virtual DOM. Rendering a new description changes only what differs, so focus, selection and scroll position
 * stay.
 *
 * Invariant: text stays text; nothing here parses markup.
 */

type Handler = (event: never) => void
/** `on…` are handlers, `style` has CSS variables, `value` and `checked` are properties; all others are attributes. */
export interface Properties {
  readonly key?: string | number
  readonly style?: Readonly<Record<`--${string}`, string | number>>
  readonly [name: string]: unknown
}

export interface Description {
  readonly tag: string
  readonly properties: Properties
  readonly children: readonly (Description | string)[]
}

export type Child = Description | string | number | null | false | readonly Child[]

interface Placed {
  readonly node: ChildNode
  readonly is: Description | string
}

const SVG_TAGS = new Set(['svg', 'path', 'line'])
const placedIn = new WeakMap<Node, Map<string, Placed>>()
const PROPERTIES = new Set(['value', 'checked'])

export function h(tag: string, properties: Properties | null, ...children: readonly Child[]): Description {
  return { tag, properties: properties ?? {}, children: flat(children) }
}

/** Updates an element's children to match the descriptions. */
export function render(parent: Element, ...children: readonly Child[]): void {
  place(parent, flat(children))
}

function flat(children: readonly Child[]): (Description | string)[] {
  return children.flatMap((child) => {
    if (child === null || child === false || child === '') return []
    if (Array.isArray(child)) return flat(child as readonly Child[])
    return [typeof child === 'number' ? String(child) : (child as Description | string)]
  })
}

function place(parent: Element, children: readonly (Description | string)[]): void {
  const before = placedIn.get(parent)
  if (before === undefined) parent.replaceChildren()
  const after = new Map<string, Placed>()
  const counts = new Map<string, number>()
  for (const child of children) {
    const kind = typeof child === 'string' ? '' : child.tag
    const given = typeof child === 'string' ? undefined : child.properties.key
    const nth = counts.get(kind) ?? 0
    if (given === undefined) counts.set(kind, nth + 1)
    const key = given === undefined ? `${kind} ${nth}` : `${kind}=${given}`
    after.set(key, { node: updated(before?.get(key), child), is: child })
  }
  // Remove old nodes first, so that the remaining ones need not move. Moving a node takes away its focus.
  for (const [key, { node }] of before ?? []) if (after.get(key)?.node !== node) node.remove()
  let next = parent.firstChild
  for (const { node } of after.values()) {
    if (node === next) next = next.nextSibling
    else parent.insertBefore(node, next)
  }
  placedIn.set(parent, after)
}

function updated(before: Placed | undefined, child: Description | string): ChildNode {
  if (typeof child === 'string') {
    if (before === undefined) return document.createTextNode(child)
    if (before.is !== child) before.node.textContent = child
    return before.node
  }
  const known = before as { readonly node: Element; readonly is: Description } | undefined
  const element = known?.node ?? create(child.tag)
  // A select takes a value only once it has the option.
  place(element, child.children)
  setProperties(element, known?.is.properties ?? {}, child.properties)
  return element
}

function create(tag: string): Element {
  return SVG_TAGS.has(tag)
    ? document.createElementNS('http://www.w3.org/2000/svg', tag)
    : document.createElement(tag)
}

function setProperties(element: Element, before: Properties, after: Properties): void {
  for (const name of Object.keys(before)) if (!(name in after)) setProperty(element, name, null)
  for (const [name, value] of Object.entries(after)) {
    if (name !== 'key' && (before[name] !== value || PROPERTIES.has(name))) setProperty(element, name, value)
  }
}

function setProperty(element: Element, name: string, value: unknown): void {
  if (name === 'style') {
    for (const [variable, number] of Object.entries(value ?? {}))
      (element as HTMLElement).style.setProperty(variable, String(number))
  } else if (name.startsWith('on')) {
    ;(element as unknown as Record<string, Handler | null>)[name] = value as Handler | null
  } else if (PROPERTIES.has(name)) {
    const input = element as unknown as Record<string, unknown>
    if (input[name] !== value) input[name] = value ?? ''
  } else if (value === null || value === undefined || value === false) {
    element.removeAttribute(name)
  } else {
    element.setAttribute(name, value === true ? '' : `${value as string | number}`)
  }
}
