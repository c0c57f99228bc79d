// What the two programs for Node share. Their arguments are the registry's URL, and the tasks of registry-client.ts.
const { readFileSync } = require('node:fs')
const { types } = require('avsc')

exports.url = process.argv[2]

/** Both clients leave logical types raw. */
exports.AVRO_ORDER = {
  id: 2n ** 53n + 1n,
  at: BigInt(Date.parse('2026-03-04T05:06:07.089Z')),
  // -1234 in two's complement.
  price: { currency: 'EUR', amount: Buffer.from('fb2e', 'hex') },
  counts: { tea: 2 },
  note: 'crème brûlée',
}

const long = types.LongType.__with({
  fromBuffer: (bytes) => bytes.readBigInt64LE(),
  toBuffer: (value) => Buffer.from(BigInt64Array.of(value).buffer),
  fromJSON: BigInt,
  toJSON: Number,
  isValid: (value) => typeof value === 'bigint',
  compare: (a, b) => Math.sign(Number(a - b)),
})
/** Without these options, avsc refuses longs above 2^53. */
exports.avroOptions = () => ({
  typeHook: (schema) => ((schema.type ?? schema) === 'long' ? long : undefined),
})

exports.schemasOf = (format) => {
  const [ending, name] = {
    AVRO: ['avsc', 'shop.Money'],
    JSON: ['json', 'money.json'],
    PROTOBUF: ['proto', 'shop/money.proto'],
  }[format]
  const [money, order] = ['money', 'order'].map((file) => readFileSync(`shop/${file}.${ending}`, 'utf8'))
  return { money, order, reference: { name, subject: name, version: 1 } }
}

exports.doTasks = async (write, check) => {
  const outcomes = []
  for (const task of JSON.parse(process.argv[3])) {
    let { record } = task
    try {
      record ??= await write(task)
      await check(task, record)
      outcomes.push({ record })
    } catch (error) {
      outcomes.push({ record, error: error.stack })
    }
  }
  console.log(JSON.stringify(outcomes))
}
