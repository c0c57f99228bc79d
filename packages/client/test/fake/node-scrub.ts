/** Reports of nodes, as `describeScrub` returns them. */
export function nodeScrub(more = {}) {
  const { ranges = [], skipped = [] } = more
  const lost = ranges.filter(({ isLost }) => isLost).length
  return {
    nodeId: 1,
    startedAtMs: 1,
    isEnabled: true,
    intervalMs: 1000,
    bytesPerSecond: 1024,
    scrubbedBytes: 0,
    pass: null,
    isPassRequested: false,
    requestedTopics: [],
    hasCompletedPass: true,
    ageMs: 0,
    skippedCount: skipped.length,
    skipped,
    partitions: { found: ranges.length, repaired: 0, unrepaired: ranges.length, lost, copiedBytes: 0 },
    metadata: { found: 0, repaired: 0, unrepaired: 0 },
    ranges,
    uncleanablePartitions: 0,
    pendingFlushMs: 0,
    clockSkewMs: 0,
    ...more,
  }
}

export function corruptRange(isLost) {
  return {
    topic: 'orders',
    partition: 2,
    startOffset: 10,
    endOffset: 20,
    path: '/0.log',
    reason: 'CRC',
    isLost,
  }
}
