/** A small file that a node needs is unreadable or missing. Continuing without it could lose data. */
export class DamagedFileError extends Error {
  override readonly name = 'DamagedFileError'
  readonly path: string
  constructor(
    path: string,
    advice: string,
    state: 'damaged' | 'missing' | 'damaged or missing' | 'duplicated' = 'damaged',
  ) {
    super(`${path} is ${state}. ${advice}`)
    this.path = path
  }
}
