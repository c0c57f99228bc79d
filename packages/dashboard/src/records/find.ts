/** The page's search for the command line: whole records, and no waiting for new ones. */
import type { RecordPreview, SearchRequest } from '../shared/record-view.ts'
import { fieldBytes, type RawRecord, recordView } from './record-fields.ts'
import { Search, type SearchClients, type SearchSink } from './search.ts'

export { parseFilter } from './filter.ts'
export { FilterError } from './json-test.ts'

interface FindOptions extends Omit<SearchRequest, 'positions'> {
  readonly limit: number
  readonly signal: AbortSignal
  onMatch(record: RawRecord): void
  /** @param fraction the part of the offsets that is searched */
  onProgress(fraction: number, records: number): void
}

/** @returns whether it stopped at the limit, so that more records may match */
export async function findRecords(clients: SearchClients, options: FindOptions): Promise<boolean> {
  const counts = { total: 0, searched: 0, gaps: 0 }
  let isCut = false
  const sink: SearchSink = {
    expect: (records) => void (counts.total += records),
    passGaps: (offsets) => void (counts.gaps += offsets),
    look(records) {
      counts.searched += records
      options.onProgress((counts.searched + counts.gaps) / counts.total, counts.searched)
    },
    found(records) {
      for (const record of records) options.onMatch(rawRecord(record))
    },
    become: (state) => void (isCut = state === 'paused'),
    foundLive: (record) => options.onMatch(record),
    passOver: () => undefined,
    room: () => Promise.resolve(),
  }
  const scope = { limit: options.limit, view: wholeRecord, isLive: false }
  await new Search(clients, { ...options, positions: null }, sink, options.signal, scope).run()
  return isCut
}

/** A copy, so that a match does not keep its batch in memory. */
function wholeRecord(record: RawRecord): RecordPreview {
  return {
    ...recordView(record),
    sizeBytes: (record.key?.length ?? 0) + (record.value?.length ?? 0),
    isCut: false,
  }
}

function rawRecord({ partition, offset, timestamp, key, value, headers }: RecordPreview): RawRecord {
  const raw = headers.map((header) => ({ key: header.key, value: fieldBytes(header.value) }))
  return { partition, offset, timestamp, key: fieldBytes(key), value: fieldBytes(value), headers: raw }
}
