import { Uploads } from './rig.ts'

/** A partition with this many objects, of two records each. */
export async function uploadsOf(count, uploads = new Uploads()) {
  for (let i = 0; i < count; i++) await uploads.upload({})
  return uploads
}

export const keysOf = ({ store }, kind = 'data') => store.keys().filter((key) => key.endsWith(kind))

/** Records the requests from now on. `read` has the data objects whose records were downloaded. */
export function spyOn(store) {
  const seen = { gets: [], read: [], lists: 0 }
  const [get, list] = [store.get.bind(store), store.list.bind(store)]
  store.get = (key, range) => {
    seen.gets.push(key)
    if (key.endsWith('.data') && range?.position === 0) seen.read.push(key)
    return get(key, range)
  }
  store.list = (prefix, after) => {
    seen.lists++
    return list(prefix, after)
  }
  return seen
}
