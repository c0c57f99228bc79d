/** Numbers as people read them. */

export function formatCount(value: number): string {
  return Math.round(value).toLocaleString('en-US')
}

/** Decimal megabytes per second, the usual unit for throughput and disks. */
export function formatRate(bytesPerSecond: number): string {
  return `${(bytesPerSecond / 1e6).toFixed(1)} MB/s`
}

export function formatBytes(bytes: number): string {
  if (bytes < 1000) return `${bytes} B`
  for (const [limit, unit] of [
    [1e6, 'kB'],
    [1e9, 'MB'],
    [1e12, 'GB'],
  ] as const) {
    if (bytes < limit) return `${((bytes / limit) * 1000).toFixed(1)} ${unit}`
  }
  return `${(bytes / 1e12).toFixed(1)} TB`
}

export function formatMs(ms: number): string {
  return ms < 10 ? `${ms.toFixed(2)} ms` : ms < 100 ? `${ms.toFixed(1)} ms` : `${Math.round(ms)} ms`
}

/** `1 record`, `2 records`, `2 batches` */
export function plural(count: number, one: string, many = `${one}s`): string {
  return `${formatCount(count)} ${count === 1 ? one : many}`
}

/** `1, 2, 3` */
export function idList(ids: readonly number[]): string {
  return ids.toSorted((left, right) => left - right).join(', ')
}

/** `broker 1`, `brokers 1, 2` */
export function brokerList(ids: readonly number[]): string {
  return `${ids.length === 1 ? 'broker' : 'brokers'} ${idList(ids)}`
}

/** `45 s`, `12 min`, `3 h`, `9 days`. A negative time, which a wrong clock can cause, is `0 s`. */
export function formatAge(ms: number): string {
  const seconds = Math.max(0, Math.floor(ms / 1000))
  if (seconds < 120) return `${seconds} s`
  if (seconds < 2 * 3600) return `${Math.floor(seconds / 60)} min`
  return seconds < 48 * 3600
    ? `${Math.floor(seconds / 3600)} h`
    : `${formatCount(Math.floor(seconds / 86_400))} days`
}
