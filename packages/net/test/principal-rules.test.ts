import { expect, test } from 'vitest'
import { parsePrincipalRules, principalOf } from '../src/principal-rules.ts'

const RULES = String.raw`RULE:^CN=(.*?),OU=Services.*$/$1/, RULE:^CN=([^,]*),OU=(.*?),O=.*/$1@$2/L,
  RULE:(?i)cn=(.*)\/(\d{1,3})/$2\/$1$7/U,DEFAULT`

test.each([
  ['CN=Billing,OU=Services,O=Acme', 'User:Billing'],
  [String.raw`CN=Lee\, Ann,OU=Services`, String.raw`User:Lee\, Ann`],
  ['CN=Ann,OU=Ops,O=Acme', 'User:ann@ops'],
  ['CN=host/12', 'User:12/HOST$7'],
  ['O=x,CN=Billing,OU=Services', 'User:O=x,CN=Billing,OU=Services'],
  ['CN=,OU=Services', null],
])('%s is %s', (subject, principal) => {
  expect(principalOf(subject, RULES)).toBe(principal)
})

test('a rule must match the whole subject', () => {
  expect(principalOf('CN=admin,O=Other', 'RULE:CN=admin|CN=root/admin/')).toBe(null)
})

test.each([
  ['RULE:^CN=(.*)$/$1', 'is neither DEFAULT nor RULE'],
  ['RULE:a)|(b/x/', 'Invalid regular expression'],
  [String.raw`RULE:CN=(\p{Alpha}+)/$1/`, String.raw`only Java understands \p`],
])('%s is refused', (text, problem) => {
  expect(parsePrincipalRules(text)).toEqual({ problem: expect.stringContaining(problem) })
})

test.each([
  ['', 'DEFAULT', 'User:'],
  ['CN=ann', 'RULE:CN=(?<name>.*)/${name}$2/', 'User:ann$2'],
  ['cn=ann', 'RULE:CN=(.*)/$1/', null],
  ['CN=ann', 'DEFAULT,nonsense', null],
])('the subject "%s" under %s is %s', (subject, rules, principal) => {
  expect(principalOf(subject, rules)).toBe(principal)
})
