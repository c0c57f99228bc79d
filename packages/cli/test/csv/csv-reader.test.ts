import { gzipSync } from 'node:zlib'
import { describe, expect, onTestFinished, test, vi } from 'vitest'
import { sampledTests, volumeTest } from '../../../../test/rig/volume.ts'
import type { CsvOptions } from '../../src/csv/csv-options.ts'
import { CsvReader } from '../../src/csv/csv-reader.ts'
import { NO_ENCODERS } from '../../src/records/record-encoding.ts'
import { readTextBlocks } from '../../src/records/text-blocks.ts'
import { readCsv } from './read-csv.ts'

const CLEAN = 'id,name,price\n1,Zoë €,1234.50\n2,"Bob, ""B""",0.99\n'
const VALUES = ['{"id":1,"name":"Zoë €","price":1234.50}', '{"id":2,"name":"Bob, \\"B\\"","price":0.99}']
const GERMAN = 'id;name;price\n1;Zoë €;1.234,50\n2;"Bob, ""B""";0,99\n'

describe('a table without a schema', () => {
  test.each<[string, string | Buffer, string?]>([
    ['nothing special', CLEAN],
    ['semicolons and decimal commas', GERMAN],
    ['tabs', GERMAN.replaceAll(';', '\t')],
    ['a sep= line', `sep=:\n${GERMAN.replaceAll(';', ':')}`],
    ['thousands commas', CLEAN.replace('1234.50', '"1,234.50"')],
    ['thousands spaces', GERMAN.replace('1.234', '1\u00a0234')],
    ['a byte order mark', `\ufeff${CLEAN}`],
    ['UTF-16', Buffer.from(`\ufeff${CLEAN}`, 'utf16le')],
    ['Windows-1252', Buffer.from(CLEAN.replace('€', '\x80'), 'latin1'), '--encoding windows-1252'],
    ['CRLF', CLEAN.replaceAll('\n', '\r\n')],
    ['CR', CLEAN.replaceAll('\n', '\r')],
    ['no last line break', CLEAN.trimEnd()],
    ['a title', `Sales, 2024\n\n${CLEAN}`],
    ['a padded title', `Sales;;\n;;\n${GERMAN}`],
    ['more title rows than data rows', `${'Exported by,Ann\n'.repeat(3)}\n${CLEAN}`],
    ['a title that is not CSV', `"Sales" of 2024\n${CLEAN}`, '--header-line 2'],
    ['empty rows', `\n${CLEAN.replace('\n2', '\n\n,,\n  \n2')},,\n`],
    ['empty columns', CLEAN.replaceAll(/^(.+)$/gm, ',$1,')],
    ['a delimiter after each data row', CLEAN.replaceAll(/(\d)\n/g, '$1,\n')],
    ['spaces', GERMAN.replaceAll(';', ' ; ')],
    ['a repeated header', CLEAN.replace('\n2', '\n\ufeffid,name,price\n2')],
    ['totals', `${CLEAN}Total,,1235.49\n`, '--skip-lines last'],
    ['no header', CLEAN.slice(CLEAN.indexOf('\n')), '--columns id,name,price'],
    ['a column twice', CLEAN.replaceAll(/^(\w+)(.+)$/gm, '$1$2,$1'), '--ignore-column 4'],
  ])('with %s gives the records of the clean file', async (_form, content, flags) => {
    expect((await readCsv(content, flags)).values).toEqual(VALUES)
  })

  test.each<[string, string | Buffer, RegExp]>([
    ['Windows-1252', Buffer.from(CLEAN, 'latin1'), /line 2 is not UTF-8.*--encoding windows-1252/],
    ['gzip', gzipSync(CLEAN), /gzip -dc/],
    ['a workbook', 'PK\x03\x04\x14\0', /\.xlsx/],
    ['JSON', '{"a":1,"b":2}\n', /looks like JSON/],
    ['totals', `${CLEAN}Total,,1235.49\n\n`, /line 4 .*totals.*--skip-lines last/],
    ['sums without a label', `${CLEAN},,1235.49\n`, /line 4 has the sum.*--skip-lines last/],
    ['units', 'a,b\nkg,EUR\n1,2\n3,4\n', /line 2 .*units.*--skip-lines 2/],
    ['one unit', 'id,price,count\n,$,-\n1,2,3\n4,5,6\n', /line 2 .*units.*--skip-lines 2/],
    ['no header', '1,Ann\n2,Bob\n', /line 1 .*looks like data.*--columns/],
    ['addresses and no header', 'Ann,ann@a.org\nBob,bob@b.org\n', /line 1 .*looks like data.*--columns/],
    ['flags and no header', 'Ann,true\nBob,false\n', /line 1 .*looks like data.*--columns/],
    ['a column twice', 'a,b,a\n1,2,3\n', /two columns for the field "a".*--ignore-column 3/],
    ['a long row', 'a,b\n"x\r\ny",1\nSmith, Ann,2\nz,3\n', /line 4 has 3 cells/],
    ['only long rows', 'id,name\n1,Smith, Ann\n', /line 2 has 3 cells/],
    ['a short row', `${CLEAN}3,Ann\n`, /line 4 has 2 cells.*--allow-short-rows/],
    ['commas in its only column', 'name\nSmith, Ann\nDoe, Bob\n', /not clear where the header is/],
    ['an unclosed quote', 'a,b\n1,2\n3,"x\n4,5\n', /line 3 has a quote that is not closed/],
    ['an unclosed quote before a quoted cell', 'a,b\n3,"x\n4,"y"\n', /line 2 has a quote/],
    ['two possible delimiters', 'a,b;c\n1,2;3\n', /--delimiter/],
    ['1.234', 'a;b\nx;1.234\n', /line 2 has "1.234" in column "b".*1.234 or 1234.*--decimal-separator/],
    ['1,234', 'a,b\nx,"1,234"\n', /--decimal-separator/],
    ['1.250 beside a list', 'sizes,kg\n"38,05",1.250\n', /"kg".*1.250 or 1250.*--decimal-separator/],
    ['1.250 beside a code', 'code,kg\n12.345.678,1.250\n', /"kg".*1.250 or 1250.*--decimal-separator/],
    ['a title of several cells', 'Sales,Q1,North,,\na,b,c,d,e\nv,w,x,y,z\n', /line 2 .*--header-line 2/],
    ['a title as wide as the table', 'By,Ann\nFor,Bob\n\nname,n\nx,1\n', /line 4 .*--header-line 4/],
    ['notes below the table', `${CLEAN},,\nSource: Eurostat,,\nNo warranty,,\n`, /line 5 .*--skip-lines 5-6/],
    ['a rounded id', 'id,b\n1.23457E+18,x\n', /line 2 .*rounded.*--column-type id=number/],
  ])('with %s is rejected with the cause', async (_form, content, message) => {
    await expect(readCsv(content)).rejects.toThrow(message)
  })

  test.each([
    ['00123|10115', '"00123"|"10115"'],
    ['+491701234|12', '"+491701234"|"12"'],
    ['1234567890123456789|7', '"1234567890123456789"|"7"'],
    ['1.9|1.10', '"1.9"|"1.10"'],
    ['1.10|2.25', '1.10|2.25'],
    ['1.0|2.25|1e-7', '1.0|2.25|1e-7'],
    ['1.234|2.500', '1.234|2.500'],
    ['0.1234567890123456789|', '0.1234567890123456789|null'],
    ['192.168.100.200|172.168.100.201', '"192.168.100.200"|"172.168.100.201"'],
    ['12E5|13E5', '"12E5"|"13E5"'],
    ['1|2|n/a', '"1"|"2"|"n/a"'],
    ['(1.50)|2.25-', '-1.50|-2.25'],
    ['(1)|2-', '"(1)"|"2-"'],
    ['TRUE|false', 'true|false'],
    ['NO|yes', '"NO"|"yes"'],
    ['01/02/2024|\'=1|5" disk', '"01/02/2024"|"\'=1"|"5\\" disk"'],
    ['" a "|"b\r\nc"', '" a "|"b\\r\\nc"'],
  ])('reads the column %j as one type', async (cells, json) => {
    const { values } = await readCsv(`k,v\n${cells.replaceAll(/^|\|/g, '\nx,')}\n`)
    expect(values.map((value) => value.slice('{"k":"x","v":'.length, -1)).join('|')).toBe(json)
  })

  test('takes the decimal separator from another column, or from the option', async () => {
    expect((await readCsv('a;b\n1.234;0,5\n')).values).toEqual(['{"a":1234,"b":0.5}'])
    expect((await readCsv('a,b\n"1,050","0,125"\n1,"0,05"')).values[0]).toBe('{"a":1.050,"b":0.125}')
    expect((await readCsv('a;b\n1.234;x\n', '--decimal-separator .')).values).toEqual(['{"a":1.234,"b":"x"}'])
  })

  test.each([
    ['a last row that starts like "sum"', 'season,id\nWinter,1\nSpring,2\nSummer,3\n', 3],
    ['two words for "no value" in a row', 'a,b\n1,2\nNULL,N/A\n3,4\n', 3],
    ['an empty row before a text among numbers', 'a,b\nx,1\n\ny,absent\nz,2\n', 3],
    ['an empty row after each row', 'a,b\r\r\nx,1\r\r\nAnn Lee,\r\r\n', 2],
    ['an empty row before a row with only its id', 'a,b\n1,x\n2,y\n\n3,\n', 3],
    ['a note in a column without a name', 'a,b,c,\nx,y,z,note\nx,y,z,\n', 2],
  ])('accepts %s', async (_form, content, count) => {
    expect((await readCsv(content)).values).toHaveLength(count)
  })

  test.each(['1.23457E+18,7', '7,1.23457E+18'])(
    'warns if a spreadsheet has made %s of an export',
    async (cells) => {
      expect((await readCsv(`__key,id,__offset\n${cells},0\n`)).remarks).toMatch(/line 2 .*has rounded/)
    },
  )

  test.each([
    [
      'Ann,Berlin\nBob,Paris\nEve,Berlin\n',
      /line 1 may not be the header: line 3 also has "Berlin".*--columns/,
    ],
    ['Staff, Berlin\nName,City\nAnn,Paris\n', /line 1 may not be the header: line 2 .*--header-line 2/],
  ])('needs an option for the header of the text table %j', async (content, message) => {
    await expect(readCsv(content)).rejects.toThrow(message)
    expect((await readCsv(content, '--header-line 1')).values).toHaveLength(2)
  })

  test.each([
    CLEAN,
    'fruit,colour\npear,green\n',
    'name,type\nname,text\nid,int\n',
    'true,predicted\ncat,dog\n',
  ])('has no doubt about the header of %j', async (content) =>
    expect((await readCsv(content)).values).not.toEqual([]),
  )

  test('accepts years as column names, and a first column without a name', async () => {
    expect((await readCsv(',2023,2024\nDE,1,2\n')).values).toEqual(['{"column1":"DE","2023":1,"2024":2}'])
  })

  test('takes types from all rows of a file, and says why a column is text', async () => {
    const { values, remarks } = await readCsv(`n,pad\n${`1,${'x'.repeat(2000)}\n`.repeat(600)}n/a,y\n`)
    expect(values[0]).toMatch(/^\{"n":"1"/)
    expect(remarks).toContain('line 602 has "n/a"')
  })

  test('stores the key column as text, and keeps it in the value', async () => {
    const { records } = await readCsv('Order ID,n\n007,NULL\n', '--key-column order_id --null NULL')
    expect(records).toMatchObject([{ key: '007', value: '{"Order ID":"007","n":null}' }])
  })
})

describe('a cell with two readings', () => {
  const DATES = '--column-type a=date --column-type b=date'

  test.each([
    ['a,b\n03/14/2024,04.03.2024', DATES, '2024-03-04', '--date-order b=dmy'],
    ['a,b\n03/14/2024,04-03-2024', DATES, '2024-04-03', '--date-order b=mdy'],
    ['a,b\n3/14/2024,04/03/2024', DATES, '2024-04-03', '--date-order mdy'],
    ['a;b\n1.1;1.500', '', 1.5, '--decimal-separator b=.'],
    ['a\tb\n1.1\t1.500', '', 1.5, '--decimal-separator .'],
    ['a,b\nx,1.500\ny,250', '', 1.5, '--decimal-separator .'],
    ['a,b\nx,"1,3"\ny,2', '', 1.3, '--column-type b=number'],
    ['a|b\nx|1,3\ny|2', '', 1.3, '--decimal-separator ,'],
  ])('in %j is an error, until an option settles it', async (content, flags, value, option) => {
    const flag = option.startsWith('--date')
      ? '--date-order'
      : content.includes('1,3')
        ? '--column-type'
        : '--decimal'
    await expect(readCsv(content, flags)).rejects.toThrow(
      new RegExp(`line 2 has .* in column "b", which can .*Add ${flag}`),
    )
    expect(JSON.parse((await readCsv(content, `${flags} ${option}`)).values[0]!).b).toBe(value)
  })

  test.each([
    ['a,b\n03/14/2024,04/03/2024', DATES, '2024-04-03'],
    ['a,b\n03/14/2024,04/03/2024\n03/14/2024,25/03/2024', DATES, '2024-03-04'],
    ['a,b\n03/14/2024,04/03/2024', `${DATES} --date-order b=dmy`, '2024-03-04'],
    ['a,b\n14/03/2024,04.03.2024', DATES, '2024-03-04'],
    ['a;b\n0,5;1.500', '', 1500],
    ['a;b\n1.1;1.500', '--decimal-separator b=,', 1500],
    ['a;b\n0.125;1.500', '', 1.5],
    ['a,b\n2.5,1.500', '', 1.5],
    ['a,b\n2.5,"1,500"\n2.5,250', '', 1500],
    ['a;b\nx;1,3', '', 1.3],
    ['b,__offset\n1.500,0\n250,1', '', 1.5],
    ['a,b\nx,"1,3"\ny,"0,05"', '', 1.3],
    [`a,b\nx,"1,3"\n${`${'y'.repeat(2000)},2\n`.repeat(600)}z,"0,05"`, '', 1.3],
  ])('is read if the file or an option proves one (%#)', async (content, flags, value) => {
    expect(JSON.parse((await readCsv(content, flags)).values[0]!).b).toBe(value)
  })
})

describe('a key', () => {
  test.each([
    ['1.001,0', '', '1001', /gives the key "1001"/],
    ['TRUE', '', 'true', /gives the key/],
    ['31.12.2024', '--column-type k=date', '2024-12-31', /gives the key/],
    ['31.12.2024', '--column-type k=date --ignore-column k', '2024-12-31', /gives the key/],
    ['007', '--column-type k=number --key-text cell', '007', /^columns.*$/],
    ['1e+05', '--key-text value', '100000', /^columns.*$/],
    ['1001.0', '--key-text value', '1001', /^columns.*$/],
    ['TRUE', '--key-text cell', 'TRUE', /^columns.*$/],
    ['1001', '', '1001', /^columns.*$/],
  ])('from the cell %s with %j is %s', async (cell, flags, key, remark) => {
    const { records, remarks } = await readCsv(`k;n\n${cell};1\n`, `--key-column k ${flags}`)
    expect(records[0]!.key).toBe(key)
    expect(remarks).toMatch(remark)
  })

  test.each(['007', '1001.0'])('from the number %s needs --key-text', async (cell) => {
    await expect(readCsv(`k,n\n${cell},1\n`, '--key-column k --column-type k=number')).rejects.toThrow(
      /can give the key .*--key-text cell.*--key-text value/,
    )
  })
})

describe('a quote', () => {
  test.each(['\t', ',', ';', '|'])('that joins rows with the delimiter %j is an error', async (delimiter) => {
    const content = 'id,title\nA,"Live\nB,Plain\nC,Single 12"\nD,Last\n'.replaceAll(',', delimiter)
    await expect(readCsv(content)).rejects.toThrow(/line 2 has a quote in column "title".* 4.*--quoting none/)
    expect((await readCsv(content, '--quoting double')).values).toHaveLength(2)
    expect((await readCsv(content, '--quoting none')).values).toHaveLength(4)
  })

  test.each(['A,"Live,\nB,12",', 'A,"Live,x\n\nB,12",y', '"Doe, Ann","Live,x\nB,12",y'])(
    'that joins the rows %j is an error',
    (rows) => expect(readCsv(`id,title,note\n${rows}\n`)).rejects.toThrow('--quoting none'),
  )

  test.each(['Main St 1\nBerlin, DE', 'Dear Ann,\nthanks,\nBob', 'one\ntwo', '1\n2', 'a\nb,c\nd'])(
    'around the text %j makes one cell',
    async (text) =>
      expect((await readCsv(`id,note\n1,"${text}"\n`)).values).toEqual([
        JSON.stringify({ id: 1, note: text }),
      ]),
  )
})

describe('a row with too many cells', () => {
  const rowsOf = (count: number): string => `1,${'x'.repeat(1000)}\n`.repeat(count)

  sampledTests(1, [
    ['the header', (row) => `${row}\n1,2\n`, 1],
    ['the header below a title', (row) => `Sales\n${row}\n`, 2],
    ['the first row', (row) => `a,b\n${row}\n`, 2],
    ['the last row', (row) => `a,b\n${rowsOf(1100)}${row}`, 1102],
  ])('is rejected as %s', async (_place, fileWith, line) => {
    const rows = [`x${','.repeat(16_385)}`, `x${','.repeat(3_000_000)}`, '"\n",,,,'.repeat(5000)]
    for (const [index, row] of rows.entries()) {
      const content = fileWith(row).replaceAll(',', [';', '\t', ','][index]!)
      await expect(readCsv(content)).rejects.toThrow(`line ${line} has more than 16384 cells`)
    }
  })

  volumeTest('is one with more than 16,384, not counting a delimiter at its end', async () => {
    const names = Array.from({ length: 16_384 }, (_, index) => `c${index}`)
    expect((await readCsv(`${names.join()}\n${'1,'.repeat(16_384)}\n`)).values).toHaveLength(1)
  })
})

describe('a stream', () => {
  async function* valuesOf(chunks: Iterable<Buffer>, options: CsvOptions = {}): AsyncGenerator<unknown> {
    const reader = new CsvReader(options, NO_ENCODERS, { info() {}, warn() {} })
    const blocks = readTextBlocks(ReadableStream.from(chunks), 2 ** 25, (block) => block)
    for await (const batch of reader.read(blocks, false)) for (const { value } of batch) yield value
  }
  const HEAD = Buffer.from(`n,text\n${`1,${'x'.repeat(1000)}\n`.repeat(1100)}`)

  test('gives the same rows wherever its chunks end', async () => {
    const bytes = [...Buffer.from('2,"é\r\n""b"\r\n3,c\r4,d\n')].map((byte) => Buffer.of(byte))
    expect((await Array.fromAsync(valuesOf([HEAD, ...bytes]))).slice(1100)).toEqual([
      '{"n":2,"text":"é\\r\\n\\"b"}',
      '{"n":3,"text":"c"}',
      '{"n":4,"text":"d"}',
    ])
  })

  test('gives the rows that follow a long row in the same chunk', async () => {
    const rows = Array.from({ length: 450 }, (_, n) => `${n},a\n`).join('')
    const chunk = Buffer.from(`${rows}2,"${'x\n'.repeat(1_100_000)}"\n${rows}`)
    const values = await Array.fromAsync(valuesOf([HEAD, chunk]))
    expect(values).toHaveLength(1100 + 901)
    expect(values.slice(-450)).toEqual(values.slice(1100, 1550))
  })

  test('is read no faster than its records are taken', async () => {
    let chunks = 0
    function* endless(): Generator<Buffer> {
      for (yield HEAD; ; chunks++) yield Buffer.from('2,a\n')
    }
    const values = valuesOf(endless())
    for (let taken = 0; taken < 1110; taken++) await values.next()
    expect(chunks).toBeLessThan(15)
  })

  test('that pauses gives its first records without waiting for its end', async () => {
    vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] })
    onTestFinished(() => void vi.useRealTimers())
    async function* pausing(): AsyncGenerator<Buffer> {
      yield Buffer.from('a,b\n1,x\n')
      await new Promise(() => {})
    }
    const first = new CsvReader({}, NO_ENCODERS, { info() {}, warn() {} }).read(pausing(), true).next()
    await vi.advanceTimersByTimeAsync(2000)
    expect([...(await first).value]).toEqual([{ key: null, value: '{"a":1,"b":"x"}' }])
  })

  const headWith = (cell: string): Buffer => Buffer.from(String(HEAD).replaceAll('\n1,', `\n${cell},`))

  test.each([
    ['1', '007', '--column-type n=number'],
    ['1.9', '1.10', '--column-type n=number'],
    ['1.500', '250', '--decimal-separator n=.'],
    ['1.500', '"1.234,5"', '--decimal-separator n=.'],
    ['04.03.2024', '12.31.2024', '--date-order n=dmy'],
  ])('that starts with %s fails at %s, before it gives that row', async (first, later, option) => {
    const options: CsvOptions = option.includes('date') ? { columnType: new Map([['n', 'date']]) } : {}
    const values: unknown[] = []
    await expect(
      Array.fromAsync(valuesOf([headWith(first), Buffer.from(`${later},a\n`)], options), (value) =>
        values.push(value),
      ),
    ).rejects.toThrow(`line 1102 or one shortly before it contradicts ${option}`)
    expect(values).toHaveLength(1100)
  })

  test('gives a column that starts empty the type of its cells, as a file does', async () => {
    const values = await Array.fromAsync(valuesOf([headWith(''), Buffer.from('5,a\n')]))
    expect(values.at(-1)).toBe('{"n":5,"text":"a"}')
  })
})
