/**
 * One of three servers that do only the socket calls, writes and flushes of a replicated log. bare-cluster.ts forks it.
 *
 * A leader sends each batch to both followers. All three append it to the partition's file and to their preallocated journal,
 * which they flush on libuv's pool, once for all that has arrived. After the three flushes the leader responds to the producer,
 * and to the reader's long poll from memory. There are no delays, checksums, indexes, elections or flushes of partition files.
 */
import { once } from 'node:events'
import { fdatasync, fsyncSync, openSync, unlinkSync, writeSync } from 'node:fs'
import { type AddressInfo, connect, createServer, type Socket } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Kind, Link } from './link.ts'

const JOURNAL_BYTES = 16 * 2 ** 20
const PAGE = Buffer.alloc(4096)

const journal = unlinkedFile()
const files: number[] = []
const links: Link[] = []
/** How many of this server's batches each follower has flushed. */
const followers = new Map<Link, number>()
/** How many batches each leader has sent since the last flush began. */
let copies = new Map<Link, number>()
const uncommitted: Buffer[] = []
let unflushed: Buffer[] = []
let unread: Buffer[] = []
let producer: Link | null = null
let waitingReader: Link | null = null
/** Counts of the batches that this server leads: committed ≤ flushed ≤ appended. */
let [committed, flushed, appended] = [0, 0, 0]
let journalPosition = 0
let [isFlushing, isTurnScheduled] = [false, false]

function unlinkedFile(): number {
  const path = join(tmpdir(), `millrace-bare-${process.pid}`)
  const file = openSync(path, 'wx')
  unlinkSync(path)
  return file
}

function linkTo(socket: Socket): Link {
  const link = new Link(socket, onFrame, scheduleTurn)
  links.push(link)
  return link
}

function onFrame(link: Link, kind: number, number: number, batch: Buffer): void {
  if (kind === Kind.flushed) followers.set(link, followers.get(link)! + number)
  else if (kind === Kind.fetch) waitingReader = link
  else {
    writeSync((files[number] ??= unlinkedFile()), batch)
    unflushed.push(batch)
    if (kind === Kind.copy) copies.set(link, (copies.get(link) ?? 0) + 1)
    else replicate(link, number, batch)
  }
}

function replicate(sender: Link, partition: number, batch: Buffer): void {
  producer = sender
  appended++
  uncommitted.push(batch)
  for (const follower of followers.keys()) follower.queue(Kind.copy, partition, batch)
}

function scheduleTurn(): void {
  if (isTurnScheduled) return
  isTurnScheduled = true
  setImmediate(() => {
    isTurnScheduled = false
    turn()
  })
}

function turn(): void {
  for (const end = Math.min(flushed, ...followers.values()); committed < end; committed++) {
    producer!.queue(Kind.produced)
    unread.push(uncommitted.shift()!)
  }
  if (waitingReader !== null && unread.length > 0) {
    waitingReader.queue(Kind.records, 0, Buffer.concat(unread))
    waitingReader = null
    unread = []
  }
  for (const link of links) link.send()
  if (!isFlushing && unflushed.length > 0) flush()
}

function flush(): void {
  const [bytes, own, copied] = [Buffer.concat(unflushed), appended, copies]
  isFlushing = true
  unflushed = []
  copies = new Map()
  if (journalPosition + bytes.length > JOURNAL_BYTES) journalPosition = 0
  journalPosition += writeSync(journal, bytes, 0, bytes.length, journalPosition)
  fdatasync(journal, (error) => {
    if (error !== null) throw error
    isFlushing = false
    flushed = own
    for (const [leader, count] of copied) leader.queue(Kind.flushed, count)
    turn()
  })
}

for (let size = 0; size < JOURNAL_BYTES; size += PAGE.length) writeSync(journal, PAGE)
fsyncSync(journal)
process.on('disconnect', () => process.exit())
const server = createServer(linkTo).listen(0, '127.0.0.1')
await once(server, 'listening')
process.send!((server.address() as AddressInfo).port)
const [ports] = (await once(process, 'message')) as [number[]]
for (const port of ports) followers.set(linkTo(connect(port, '127.0.0.1')), 0)
process.send!('ready')
