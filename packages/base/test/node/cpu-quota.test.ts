import { expect, test } from 'vitest'
import { cpuQuota } from '../../src/node/platform.ts'

const version1 = (quota) => ({ 'cpu/cpu.cfs_quota_us': `${quota}\n`, 'cpu/cpu.cfs_period_us': '100000\n' })

test.each([
  ['no cgroups', '', {}, Infinity],
  ['a container with v2', '0::/\n', { 'cpu.max': '250000 100000\n' }, 2.5],
  ['v2 without a limit', '0::/\n', { 'cpu.max': 'max 100000\n' }, Infinity],
  [
    'a unit in a smaller slice',
    '0::/a/b\n',
    { 'a/cpu.max': '100000 50000\n', 'a/b/cpu.max': '400000 100000\n' },
    2,
  ],
  ['a container with v1', '2:cpuacct:/pod/c\n1:cpu:/pod/c\n0::/\n', version1(50_000), 0.5],
  ['v1 with joined controllers', '4:cpu,cpuacct:/pod/c\n', version1(300_000), 3],
  ['v1 without a limit', '1:cpu:/\n', version1(-1), Infinity],
])('the CPU limit is read from %s', (_, groups, files, cores) => {
  const read = (path) =>
    path === '/proc/self/cgroup' ? groups : (files[path.replace('/sys/fs/cgroup/', '')] ?? '')
  expect(cpuQuota(read)).toBe(cores)
})
