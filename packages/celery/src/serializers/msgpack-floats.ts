/** The library reads 1.0 as 1 and has no hook for floats, so they are turned into an extension first. */
import { decode, ExtensionCodec } from '@msgpack/msgpack'
import { keepFloat } from './instances.ts'

const [float64, fixedExtension8] = [0xcb, 0xd7]
/** The specification reserves negative types, so no application sends this one. */
const floatType = -128
/** For the markers 0xc0 to 0xdf: the bytes that follow, apart from a payload of variable length. */
const fixedBytes = [
  0, 0, 0, 0, 1, 2, 4, 2, 3, 5, 4, 8, 1, 2, 4, 8, 1, 2, 4, 8, 2, 3, 5, 9, 17, 1, 2, 4, 2, 4, 2, 4,
]
/** The markers of bytes, extensions and text, each with a length of 1, 2 and 4 bytes. */
const markersWithLength = [0xc4, 0xc5, 0xc6, 0xc7, 0xc8, 0xc9, 0xd9, 0xda, 0xdb]

/** Python writes every float with 64 bits. */
export function decodeKeepingFloats(given: Uint8Array): unknown {
  const bytes = Buffer.from(given)
  const parts: Uint8Array[] = []
  let copied = 0
  for (let at = 0; at < bytes.length; at += measureToken(bytes, at)) {
    if (bytes[at] !== float64 || !Number.isInteger(bytes.readDoubleBE(at + 1))) continue
    parts.push(bytes.subarray(copied, at), Uint8Array.of(fixedExtension8, floatType))
    copied = at + 1
  }
  const extensionCodec = new ExtensionCodec()
  extensionCodec.register({
    type: floatType,
    encode: () => null,
    decode: (data) => keepFloat(Buffer.from(data).readDoubleBE()),
  })
  return decode(Buffer.concat([...parts, bytes.subarray(copied)]), { useBigInt64: true, extensionCodec })
}

/** The items of a list or mapping are tokens of their own. */
function measureToken(bytes: Buffer, at: number): number {
  const marker = bytes.readUInt8(at)
  if (marker >= 0xa0 && marker < 0xc0) return 1 + marker - 0xa0
  const place = markersWithLength.indexOf(marker)
  return 1 + (fixedBytes[marker - 0xc0] ?? 0) + (place < 0 ? 0 : bytes.readUIntBE(at + 1, 2 ** (place % 3)))
}
