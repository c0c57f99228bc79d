/** Loads a native CRC-32C: our own addon if possible, otherwise an optional dependency, otherwise none. */
import { loadNativeModule } from './native-module.ts'

export interface NativeCrc32c {
  /** Name of the implementation, shown by `millrace --version --verbose`. */
  readonly source: string
  /** Below this size a native call costs more than it saves. */
  readonly minBytes: number
  /** @returns the checksum of `bytes[start, end)`, unsigned */
  compute(bytes: Uint8Array, start: number, end: number): number
}

type AddonFunction = (bytes: Uint8Array, start: number, end: number) => number
interface OtherAddon {
  crc32c(bytes: Uint8Array): number
}

/** Locations of the addon: next to a bundle's modules, or next to the folder of sources or compiled modules. */
const ADDON_FOLDERS = ['./', '../native/']

export function loadNativeCrc32c(): NativeCrc32c | null {
  return ownAddon() ?? optionalDependency()
}

/** Loads `native/crc32c.c`, which is built for Linux on x64 and arm64. */
function ownAddon(): NativeCrc32c | null {
  const file = `crc32c-${process.platform}-${process.arch}.node`
  for (const folder of ADDON_FOLDERS) {
    const compute = loaded<AddonFunction | undefined>(folder + file)
    // The addon exports no function if the CPU lacks the CRC instructions.
    if (typeof compute === 'function') return { source: file, minBytes: 48, compute }
  }
  return null
}

function optionalDependency(): NativeCrc32c | null {
  const source = '@node-rs/crc32'
  const addon = loaded<OtherAddon>(source)
  if (addon === undefined) return null
  const compute: AddonFunction = (bytes, start, end) =>
    addon.crc32c(new Uint8Array(bytes.buffer, bytes.byteOffset + start, end - start))
  return { source, minBytes: 256, compute }
}

/** @returns undefined if the module is not installed or has no binary for this platform */
function loaded<Addon>(name: string): Addon | undefined {
  try {
    return loadNativeModule(name, import.meta.url) as Addon
  } catch {
    return undefined
  }
}
