import {
  decodeKafkaResponse,
  decodeNativeResponse,
  encodeKafkaResponse,
  encodeNativeResponse,
} from '@millrace/protocol'
import { expect, it } from 'vitest'

it.each([
  ['kafka', encodeKafkaResponse, decodeKafkaResponse],
  ['native', encodeNativeResponse, decodeNativeResponse],
] as const)(
  'on the %s wire, an error message that quotes the longest name loses its middle',
  (_, encode, decode) => {
    const name = 'x'.repeat(32_767)
    const results = [{ name, errorCode: 3, errorMessage: `The topic '${name}' does not exist.` }]
    const frame = Buffer.concat(encode('CreatePartitions', 1, 1, { results })).subarray(4)
    expect(decode('CreatePartitions', 1, frame)).toMatchObject({
      body: {
        results: [{ name, errorMessage: expect.stringMatching(/^The topic 'x+…x+' does not exist\.$/) }],
      },
    })
  },
)
