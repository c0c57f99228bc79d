/** Generates docs/reference/api with TypeDoc, from the compiled declarations. A name that several packages export is on one page. */
import { mkdtempDisposableSync, readFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, sep } from 'node:path'
import {
  Application,
  Comment,
  Converter,
  DeclarationReflection,
  ReferenceReflection,
  ReflectionKind,
  Renderer,
} from 'typedoc'
import type { Context, TypeDocOptions } from 'typedoc'
import { load, type PluginOptions } from 'typedoc-plugin-markdown'
import { type ApiName, indexPage, PACKAGES, pageOf, PAGES } from './api-layout.ts'
import { forGitHub } from './api-markdown.ts'

const OPTIONS: TypeDocOptions & PluginOptions = {
  plugin: [load],
  name: 'Millrace',
  tsconfig: join(import.meta.dirname, 'tsconfig.api.json'),
  logLevel: 'Warn',
  skipErrorChecking: true,
  readme: 'none',
  router: 'module',
  disableSources: true,
  excludeExternals: true,
  excludeProtected: true,
  excludeInternal: true,
  sortEntryPoints: false,
  groupOrder: ['Classes', 'Functions', 'Variables', 'Constructors', 'Properties', '*'],
  hidePageHeader: true,
  hideBreadcrumbs: true,
  hidePageTitle: true,
  useCustomAnchors: true,
  sanitizeComments: true,
  expandObjects: true,
  expandParameters: true,
  parametersFormat: 'table',
  interfacePropertiesFormat: 'table',
  classPropertiesFormat: 'table',
  typeAliasPropertiesFormat: 'table',
  typeDeclarationFormat: 'table',
  propertyMembersFormat: 'table',
  tableColumnSettings: { hideInherited: true, hideModifiers: true, hideOverrides: true, hideSources: true },
}

/** @returns text by file name, and every exported name */
export async function apiPages(root: string): Promise<{ pages: Map<string, string>; names: ApiName[] }> {
  using out = mkdtempDisposableSync(join(tmpdir(), 'millrace-api-'))
  // Entry points are globs, in which a backslash is an escape.
  const entryPoints = PACKAGES.map(({ folder }) =>
    join(root, 'packages', folder, 'dist/index.d.ts').replaceAll(sep, '/'),
  )
  const app = await Application.bootstrapWithPlugins({ ...OPTIONS, entryPoints, out: out.path })
  app.options.setValue('modifierTags', [...app.options.getValue('modifierTags'), '@unpublished'])
  let names: ApiName[] = []
  app.converter.on(
    Converter.EVENT_RESOLVE_BEGIN,
    (context) => {
      removeUnreachable(context)
      names = sortIntoPages(context)
    },
    -1000,
  )
  let index = ''
  app.renderer.on(Renderer.EVENT_END, () => {
    index = indexPage(names, (reflection) => app.renderer.router!.getFullUrl(reflection))
  })
  const project = await app.convert()
  if (project !== undefined) await app.generateOutputs(project)
  if (app.logger.hasErrors()) throw new Error('TypeDoc has failed; its errors are above')
  const rendered = Object.entries(PAGES).map(([name, [title, about]]): [string, string] => [
    `${name}.md`,
    `# ${title}\n\n${about} [The index](README.md) says which package exports each name.\n\n${readFileSync(join(out.path, `${name}.md`), 'utf8')}`,
  ])
  return { pages: forGitHub(new Map([...rendered, ['README.md', index]])), names }
}

/** Removes the members that the published types lack, and the marks by which copies of a class recognize each other. */
function removeUnreachable({ project }: Context): void {
  for (const each of Object.values(project.reflections)) {
    if (each.comment?.hasModifier('@unpublished') === true || /^\[(KIND|hasInstance)\]$/.test(each.name))
      project.removeReflection(each.isSignature() ? each.parent : each)
  }
}

/** TypeDoc writes a file for each module, so this replaces the packages' modules with one for each page. */
function sortIntoPages(context: Context): ApiName[] {
  const { project } = context
  const packages = [...project.children!]
  const exporters = new Map<DeclarationReflection, string[]>()
  for (const [index, { children }] of packages.entries()) {
    for (const child of children!) {
      if (child.kindOf(ReflectionKind.Namespace)) {
        foldNamespace(child, children!)
        continue
      }
      const target = (
        child instanceof ReferenceReflection ? child.getTargetReflectionDeep() : child
      ) as DeclarationReflection
      exporters.set(target, [...(exporters.get(target) ?? []), PACKAGES[index]!.name])
    }
  }
  const modules = new Map(
    Object.keys(PAGES).map((name) => [name, new DeclarationReflection(name, ReflectionKind.Module, project)]),
  )
  for (const module of packages) project.removeChild(module)
  for (const module of modules.values()) {
    project.registerReflection(module, undefined, undefined)
    project.addChild(module)
  }
  return [...exporters].map(([reflection, exportedBy]) => {
    const { packageName, packagePath } = project.getSymbolIdFromReflection(reflection)!
    const module = modules.get(pageOf(`${packageName}/${packagePath}`, exportedBy))!
    reflection.parent = module
    module.addChild(reflection)
    return { reflection, exportedBy }
  })
}

/** An enum of kafkajs is a constant, a type and a namespace. The first two list the members, so that the last needs no page. */
function foldNamespace(namespace: DeclarationReflection, siblings: readonly DeclarationReflection[]): void {
  const text = `Members: ${namespace.children!.map(({ name }) => name).join(', ')}.`
  for (const each of siblings.filter(({ name }) => name === namespace.name))
    each.comment = new Comment([{ kind: 'text', text: `${text} ` }, ...(each.comment?.summary ?? [])])
}
