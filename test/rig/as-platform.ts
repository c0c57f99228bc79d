import { onTestFinished } from 'vitest'

/** Gives the running test the capabilities of another platform. The system calls stay those of the real one. */
export function asPlatform(name: NodeJS.Platform): void {
  const real = process.platform
  Object.defineProperty(process, 'platform', { value: name })
  onTestFinished(() => void Object.defineProperty(process, 'platform', { value: real }))
}
