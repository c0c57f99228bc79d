/** The release that nodes and applications upgrade from, and that benchmarks compare with. */
export const LAST_RELEASE = { version: '0.6.0', commit: 'b3f5ff9bf' } as const
