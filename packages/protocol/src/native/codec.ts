/** The compiled native packers and unpackers of every API; each is compiled when it is first needed. */
import { type ApiName, apiOf } from '../apis.ts'
import { loopsFor } from '../schema/field-loops.ts'
import { createFieldsPacker, type FieldsPacker } from './struct-packer.ts'
import { createFieldsUnpacker, type FieldsUnpacker } from './struct-unpacker.ts'

type Direction = 'request' | 'response'

interface NativeCodec {
  pack: FieldsPacker
  unpack: FieldsUnpacker
}

const requestCodecs = new Map<ApiName, NativeCodec>()
const responseCodecs = new Map<ApiName, NativeCodec>()

export function nativeCodec(name: ApiName, direction: Direction): Readonly<NativeCodec> {
  const codecs = direction === 'request' ? requestCodecs : responseCodecs
  let codec = codecs.get(name)
  if (codec === undefined) codecs.set(name, (codec = compileCodec(name, direction)))
  return codec
}

function compileCodec(name: ApiName, direction: Direction): NativeCodec {
  const fields = apiOf(name)[direction]
  const loops = loopsFor(apiOf(name))
  // A client or server only packs or only unpacks a message, so each function is compiled at its first call.
  const codec: NativeCodec = {
    pack: (...args) => (codec.pack = createFieldsPacker(fields, loops))(...args),
    unpack: (...args) =>
      (codec.unpack = createFieldsUnpacker(fields, `${name} ${direction}`, loops))(...args),
  }
  return codec
}
