/** Computes SCRAM's salted password in a job thread. */
import { type Job, moduleBeside } from '@millrace/base'
import { type Hashing, saltedPassword } from './scram-keys.ts'

interface PasswordHashInput extends Hashing {
  readonly password: string
}

export default function run(input: PasswordHashInput): Uint8Array {
  return saltedPassword(input.password, input)
}

export const passwordHash: Job<PasswordHashInput, Uint8Array> = {
  pool: 'codec',
  module: moduleBeside('password-hash.job', import.meta.url),
  run,
}
