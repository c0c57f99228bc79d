/** The compiled decoders and encoders of every API, by version; each is compiled when it is first needed. */
import { type ApiName, apiOf } from '../apis.ts'
import type { Api } from '../schema/define-api.ts'
import { loopsFor } from '../schema/field-loops.ts'
import { includesVersion } from '../schema/version-range.ts'
import { structDecoder, type Decoder, type WireFormat } from './struct-decoder.ts'
import { structEncoder, type Encoder } from './struct-encoder.ts'

type Direction = 'request' | 'response'

export interface MessageCodec extends WireFormat {
  readonly decode: Decoder
  readonly encode: Encoder
}

const codecs = new Map<ApiName, Record<Direction, (MessageCodec | undefined)[]>>()

/** @returns the codec, or undefined when the API declares no such version */
export function kafkaCodec(name: ApiName, direction: Direction, version: number): MessageCodec | undefined {
  let ofApi = codecs.get(name)
  if (ofApi === undefined) codecs.set(name, (ofApi = { request: [], response: [] }))
  const byVersion = direction === 'request' ? ofApi.request : ofApi.response
  return (byVersion[version] ??= compile(apiOf(name), direction, version))
}

function compile(api: Api, direction: Direction, version: number): MessageCodec | undefined {
  if (!includesVersion(api.versions, version)) return undefined
  const format = { version, flexible: includesVersion(api.flexible, version), loops: loopsFor(api) }
  const fields = api[direction]
  // A client or server only encodes or only decodes a message, so each function is compiled at its first call.
  const codec: { decode: Decoder; encode: Encoder } & WireFormat = {
    version,
    flexible: format.flexible,
    decode: (reader) => (codec.decode = structDecoder(fields, format))(reader),
    encode: (writer, value) => (codec.encode = structEncoder(fields, format))(writer, value),
  }
  return codec
}
