export { parseFilter } from './filter.ts'
export { findRecords } from './find.ts'
export { FilterError } from './json-condition.ts'
export {
  type DecodedRecord,
  decodeRawRecord,
  decodeInSlices,
  type RawRecord,
  type RecordBytes,
  type SliceDecoder,
  createSliceDecoder,
} from './record-decoding.ts'
export { Search, type SearchClients, type SearchSink } from './search.ts'
