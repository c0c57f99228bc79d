import { expect, test } from 'vitest'
import { splitShellWords } from '../../src/completion/shell-words.ts'

test.each([
  ['a  b ', ['a', 'b', ''], ''],
  [String.raw`a\ b "c \" \d" 'e\' f`, ['a b', String.raw`c " \d`, 'e\\', 'f'], ''],
  ['a "b c', ['a', 'b c'], '"'],
  ["a '' b\\", ['a', '', 'b'], ''],
  ['a \\\n b', ['a', 'b'], ''],
  ['$B:1 "${B}" \'$B\' $UNSET ~/x a~/', ['host:1', 'host', '$B', '$UNSET', '/home/x', 'a~/'], ''],
])('%j is split as a shell splits it', (line, words, quote) => {
  expect(splitShellWords(line, { B: 'host', HOME: '/home' })).toEqual({ words, quote })
})
