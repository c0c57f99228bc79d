/** One process's view of a machine's disk. Calls throw once the process is dead, and writes are traced. */
import type { Disk, FileId } from '@millrace/base'
import type { Incarnation } from '../kernel/incarnation.ts'
import type { Scheduler } from '../kernel/scheduler.ts'
import { EventKind, type Trace } from '../kernel/trace.ts'
import type { SimDisk } from './sim-disk.ts'

export function createProcessDisk(disk: SimDisk, owner: Incarnation, trace: Trace): Disk {
  const diskIfAlive = (): SimDisk => {
    owner.assertAlive()
    return disk
  }
  return {
    open: (path, mode) => diskIfAlive().open(path, mode),
    close: (file) => diskIfAlive().close(file),
    size: (file) => diskIfAlive().size(file),
    modifiedMs: (file) => diskIfAlive().modifiedMs(file),
    setModifiedMs: (file, wallMs) => diskIfAlive().setModifiedMs(file, wallMs),
    pread: (file, into, position) => diskIfAlive().pread(file, into, position),
    pwritev(file, chunks, position) {
      const written = diskIfAlive().pwritev(file, chunks, position)
      trace.hashNumbers((EventKind.diskWrite << 24) ^ position, written)
      return written
    },
    truncate(file, bytes) {
      trace.hashNumbers(EventKind.diskWrite << 24, bytes)
      diskIfAlive().truncate(file, bytes)
    },
    sync: (file, done) => diskIfAlive().sync(file, done),
    syncDir: (path, done) => diskIfAlive().syncDir(path, done),
    syncNow: (path) => diskIfAlive().syncNow(path),
    rename: (from, to) => diskIfAlive().rename(from, to),
    unlink: (path) => diskIfAlive().unlink(path),
    exists: (path) => diskIfAlive().exists(path),
    mkdir: (path) => diskIfAlive().mkdir(path),
    rmdir: (path) => diskIfAlive().rmdir(path),
    list: (path) => diskIfAlive().list(path),
    freeBytes: (path) => diskIfAlive().freeBytes(path),
    pages: {
      canSend: (file) => diskIfAlive().pages.canSend(file),
      handleOf: (file) => diskIfAlive().pages.handleOf(file),
      addressOf: (file) => diskIfAlive().pages.addressOf(file),
      has: (file, position, length) => diskIfAlive().pages.has(file, position, length),
      load: (file, position, length, done) => diskIfAlive().pages.load(file, position, length, done),
      verify: (file, request, done) => diskIfAlive().pages.verify(file, request, done),
      versionOf: (file) => diskIfAlive().pages.versionOf(file),
      drop: (file, position, length) => diskIfAlive().pages.drop(file, position, length),
      detach: (file, position) => diskIfAlive().pages.detach(file, position),
    },
  }
}

/** A further thread's view. Completions run on that thread, and its files are closed when it ends, as a Node worker's are. */
export function createThreadDisk(machineDisk: SimDisk, owner: Incarnation, scheduler: Scheduler): Disk {
  const disk = createProcessDisk(machineDisk, owner, scheduler.trace)
  const pages = disk.pages!
  const opened = new Set<FileId>()
  owner.onDeath(() => machineDisk.onThreadDeath(opened))
  const onThread =
    <Result extends unknown[]>(done: (...result: Result) => void) =>
    (...result: Result): void =>
      void scheduler.schedule(0, EventKind.sync, owner, () => done(...result))
  const timed = (done: Parameters<Disk['sync']>[1]): typeof done => {
    const startMs = scheduler.nowMs
    return (error) => onThread(done)(error, scheduler.nowMs - startMs)
  }
  return {
    ...disk,
    open(path, mode) {
      const file = disk.open(path, mode)
      opened.add(file)
      return file
    },
    close(file) {
      disk.close(file)
      opened.delete(file)
    },
    sync: (file, done) => disk.sync(file, timed(done)),
    syncDir: (path, done) => disk.syncDir(path, timed(done)),
    pages: {
      ...pages,
      load: (file, position, length, done) => pages.load(file, position, length, onThread(done)),
      verify: (file, request, done) => pages.verify(file, request, onThread(done)),
    },
  }
}
