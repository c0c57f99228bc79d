/** Runs before each test file of a release. Without the redirects, the file would test its own sources, and pass. */
import { ok } from 'node:assert'
import { pathToFileURL } from 'node:url'

const client = import.meta.resolve(pathToFileURL('packages/client/src/index.ts').href)
ok(client.includes('/node_modules/@millrace/client/'), `${client} is not of a tarball`)
