/** A broker as a process, whose calls for some files really block their thread. */
import { execFileSync } from 'node:child_process'
import { existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, test, type TestContext } from 'vitest'
import { BrokerProcess } from '../../../test/rig/broker-process.ts'
import { PATIENT_CLIENT } from '../../../test/rig/patient-settings.ts'
import { Admin, Producer } from '../../cli/src/index.ts'

/** While the file HANG exists, the call that its first letter names does not return for paths that contain the rest. */
const PRELOAD = `#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>
static void hang(char call, const char *path) {
  char rule[256] = {0};
  const int file = syscall(SYS_openat, AT_FDCWD, HANG, O_RDONLY, 0);
  if (file < 0) return;
  const int length = read(file, rule, sizeof rule - 1);
  close(file);
  if (length < 2 || rule[0] != call || !strstr(path, rule + 1)) return;
  mkdir(HANG ".reached", 0700);
  for (;;) sleep(1);
}
int open64(const char *path, int flags, int mode) {
  hang('o', path);
  return syscall(SYS_openat, AT_FDCWD, path, flags, mode);
}
int fdatasync(int file) {
  char link[64], path[512] = {0};
  snprintf(link, sizeof link, "/proc/self/fd/%d", file);
  if (readlink(link, path, sizeof path - 1) > 0) hang('s', path);
  return syscall(SYS_fdatasync, file);
}`

async function startBroker({ onTestFinished }: TestContext, hasBucket: boolean) {
  const work = mkdtempSync(join(tmpdir(), 'millrace-hang-'))
  onTestFinished(() => rmSync(work, { recursive: true, force: true }))
  const [hang, library] = [join(work, 'hang'), join(work, 'hang.so')]
  execFileSync('cc', ['-shared', '-fPIC', `-DHANG="${hang}"`, '-o', library, '-xc', '-'], { input: PRELOAD })
  mkdirSync(join(work, 'bucket'))
  const config = hasBucket
    ? { 'remote.storage.url': `file://${work}/bucket`, 'remote.storage.upload.interval.ms': 1000 }
    : { 'shutdown.stall.timeout.ms': 5000 }
  const broker = await BrokerProcess.start({
    config: { shards: 2, ...config },
    flush: 'os',
    env: { LD_PRELOAD: library },
  })
  onTestFinished(() => broker[Symbol.asyncDispose]())
  const client = { bootstrap: broker.bootstrap, ...PATIENT_CLIENT }
  await using admin = new Admin(client)
  await admin.createTopics([{ name: 'flights', partitions: 2 }])
  return {
    broker,
    write: async () => {
      await using producer = new Producer(client)
      for (const partition of [0, 1]) await producer.send('flights', { partition, value: 'a' })
    },
    hang: (call: 'open' | 'sync', path: string) => writeFileSync(hang, call[0] + path),
    isHanging: () => existsSync(`${hang}.reached`),
    isClean: () => existsSync(join(broker.data, '.kafka_cleanshutdown')),
  }
}

const onLinux = test.runIf(process.platform === 'linux')

onLinux('SIGTERM ends a broker cleanly while its bucket hangs', async (context) => {
  const { broker, write, hang, isHanging, isClean } = await startBroker(context, true)
  hang('open', '/bucket/')
  await write()
  await expect.poll(isHanging).toBe(true)
  expect([await broker.stop(), isClean()]).toEqual([0, true])
  expect(broker.output).toMatch(/shard \d has not ended/)
})

onLinux.for([
  { thread: 'a pool thread', call: 'sync', path: '/flights-1/', line: /flushing the logs of shard \d hangs/ },
  { thread: "a shard's thread", call: 'open', path: '/flights-1', line: /shard \d hangs/ },
  { thread: 'the main thread', call: 'open', path: 'offset-checkpoint', line: /the main thread hangs/ },
] as const)(
  'SIGTERM ends a broker, without a clean shutdown, if $thread hangs',
  async ({ call, path, line }, context) => {
    const { broker, write, hang, isClean } = await startBroker(context, false)
    await write()
    hang(call, path)
    expect([await broker.stop(), isClean()]).toEqual([1, false])
    await expect.poll(() => broker.output).toMatch(line)
  },
)

onLinux('SIGTERM ends a broker whose main thread hangs already', async (context) => {
  const { broker, write, hang, isHanging, isClean } = await startBroker(context, false)
  await write()
  hang('open', 'offset-checkpoint')
  await using admin = new Admin({ bootstrap: broker.bootstrap, apiTimeoutMs: 10_000 })
  // The deletion makes the main thread rewrite the checkpoints, so it may get no response.
  void Promise.allSettled([admin.deleteTopics(['flights'])])
  await expect.poll(isHanging).toBe(true)
  expect([await broker.stop(), isClean()]).toEqual([1, false])
})
