/**
 * Resolves the keys that can differ between listeners. `listener.name.NAME.MECHANISM.KEY` overrides
 * `listener.name.NAME.KEY`, which overrides `KEY`.
 */
import { parseListenerKey, scopeName } from '@millrace/metadata'
import type { LoadedConfig } from './load-config.ts'
import { configTable } from './server-config.ts'

export interface ListenerValues extends Pick<LoadedConfig, 'values' | 'origins'> {
  /** The keys that were set with this listener's prefix. */
  readonly overridden: ReadonlySet<string>
}

/** @returns all values and their origins, under their plain names, as they apply to this listener and mechanism */
export function listenerValues(loaded: LoadedConfig, listener: string, mechanism?: string): ListenerValues {
  const scopes = mechanism === undefined ? [listener] : [listener, `${listener}.${mechanism}`]
  const texts = new Map([...loaded.explicit, ...loaded.secrets.reveal()])
  const origins = new Map(loaded.origins)
  const own = new Map<string, string>()
  for (const scope of scopes.map(scopeName)) {
    for (const [name, text] of texts) {
      const parsed = parseListenerKey(name, configTable)
      if (parsed?.scope !== scope) continue
      own.set(parsed.name, text)
      origins.set(parsed.name, loaded.origins.get(name)!)
    }
  }
  return { values: configTable.resolve(own, texts), origins, overridden: new Set(own.keys()) }
}
