/**
 * Plays the driver of an `UploadMachine`, and the controller. Besides the commands of `ScriptedPartition`:
 *
 *   next                       asks for the due step
 *   step                       also starts it
 *   prepare ID | cut ID [full] | reupload HEAD_NUMBER | stop
 *   backup ID [full]           short for prepare and cut
 *   delete OFFSET              raises the start offset of the head in the metadata
 *   kept | show ID             prints what must stay on disk, or the records of a backup
 *   planned append|full|none|tail OFFSET [FIELD=VALUE…]
 *   uploaded END_OFFSET | written | done | deleted true|false | fail FAILURE|stale
 *   commit                     applies the proposed change of the head
 *   append END_OFFSET          short for step, planned append, uploaded, written and commit; prints only the last
 */
import { trimRemoteHead } from '@millrace/protocol'
import { InterruptedError, StaleUploadError } from '../../src/core/errors.ts'
import { changeHead } from '../../src/core/head-changes.ts'
import { remoteHeadOf } from '../../src/core/partition-view.ts'
import { UploadMachine } from '../../src/core/upload-machine.ts'
import { describeFields, errorOf, fieldsOf, RECORD_BYTES, ScriptedPartition } from './scripted-partition.ts'

export class ScriptedUploads {
  #world = new ScriptedPartition()
  #machine = new UploadMachine(this.#world.partition, this.#world.shard)
  #plan = null
  #points = []
  #shown = this.#status()

  execute(command) {
    const lines = this.#run(command.split(' '))
    const status = this.#status()
    const changed = Object.entries(status).filter(([name, value]) => value !== this.#shown[name])
    this.#shown = status
    return [...lines, ...changed.map(([name, value]) => `${name}: ${value}`)].map((line) => `    ${line}`)
  }

  #run([verb, ...words]) {
    const machine = this.#machine
    const [first, second] = words
    switch (verb) {
      case 'next':
      case 'step': {
        const step = machine.nextStep(this.#world.nowMs)
        if (step === null) return ['nothing is due']
        const due = `due: ${describeFields(step)}`
        return verb === 'next' ? [due] : [due, this.#send({ kind: 'start', step })]
      }
      case 'planned':
        return [this.#send({ kind: verb, plan: this.#newPlan(words) })]
      case 'uploaded': {
        const { draft } = this.#plan
        const bytes = RECORD_BYTES * (Number(first) - draft.endOffset)
        this.#plan.draft.endOffset = Number(first)
        draft.bytes += bytes
        draft.addedBytes += bytes
        return [this.#send({ kind: 'done' })]
      }
      case 'written': {
        const { base, draft } = this.#plan
        const number = base.number + 1
        const drafted = {
          number,
          manifestKey: `own/${number}`,
          endOffset: draft.endOffset,
          bytes: draft.bytes,
        }
        return [this.#send({ kind: 'manifest-written', drafted })]
      }
      case 'commit':
        return [this.#commit(), this.#send({ kind: 'done' })]
      case 'append':
        for (const one of ['step', 'planned append', `uploaded ${first}`, 'written'])
          this.#run(one.split(' '))
        return this.#run(['commit']).slice(0, 1)
      case 'done':
        return [this.#send({ kind: verb })]
      case 'deleted':
        return [this.#send({ kind: 'records-deleted', isDeleted: first === 'true' })]
      case 'fail':
        return [
          this.#send({ kind: 'failed', error: first === 'stale' ? new StaleUploadError() : errorOf(first) }),
        ]
      case 'backup':
        this.#run(['prepare', first])
        return this.#run(['cut', ...words])
      case 'prepare':
        this.#points.push(machine.addBackupPoint(first))
        return []
      case 'cut':
        machine.cutBackup(
          this.#points.find(({ id }) => id === first),
          second === 'full',
        )
        return []
      case 'kept':
        return [`the disk keeps the records from ${machine.keptOffset}`]
      case 'delete':
        return [this.#setHead(changeHead(this.#world.partition, { startOffset: Number(first) }))]
      case 'show': {
        const { head } = this.#points.find(({ id }) => id === first)
        return [`backup ${first} has ${head.startOffset}..${head.endOffset}`]
      }
      case 'reupload':
        machine.requestReupload({ number: Number(first) })
        return []
      case 'stop':
        machine.stop()
        return []
      default:
        this.#world.change([verb, ...words])
        return []
    }
  }

  #newPlan(words) {
    const [kind, offset] = words
    if (kind === 'none') return null
    const base = this.#machine.head
    const endOffset = { append: base.endOffset, full: base.startOffset, tail: Number(offset) }[kind]
    const draft = {
      endOffset,
      bytes: kind === 'append' ? base.bytes : RECORD_BYTES * (endOffset - base.startOffset),
      addedBytes: 0,
    }
    const keptEndOffset = kind === 'full' ? 0 : endOffset
    const isFullUpload = kind !== 'append'
    return (this.#plan = {
      draft,
      base,
      isFullUpload,
      keptEndOffset,
      droppedTombstonesEnd: 0,
      ...fieldsOf(words),
    })
  }

  #commit() {
    const fields = this.#machine.headChange()
    return fields === null ? 'the head stays' : this.#setHead(changeHead(this.#world.partition, fields))
  }

  #setHead(asked) {
    const head = (this.#world.partition.image.head = trimRemoteHead(asked, asked.startOffset))
    const aborted = head.aborted.map(
      ({ firstOffset, markerOffset }) => ` aborted ${firstOffset}..${markerOffset}`,
    )
    const kind = `${head.isTiered ? ' tiered' : ''}${head.manifestKey === '' ? ' without objects' : ''}`
    return `head ${head.number}: ${head.startOffset}..${head.endOffset}${kind}${aborted.join('')}`
  }

  #send(event) {
    const { kind, error, restartCause, ...rest } = this.#machine.handle(event, this.#world.nowMs)
    delete rest.plan
    delete rest.drafted
    const cause = error instanceof InterruptedError ? 'interrupted' : (error ?? restartCause)?.message
    return [kind, describeFields(rest), cause].filter(Boolean).join(' ')
  }

  #status() {
    const machine = this.#machine
    const points = this.#points.map(({ id, head, isVoid, endOffset }) => [
      `backup ${id}`,
      isVoid ? 'void' : head === null ? `waits for ${endOffset}` : `has head ${head.number}`,
    ])
    return {
      state: machine.state,
      pausesCompaction: machine.pausesCompaction(this.#world.nowMs),
      isReplacingHead1: machine.isReplacing({ number: 1 }),
      isReplacingPresentHead: machine.isReplacing(remoteHeadOf(this.#world.partition)),
      uploadedSinceBackupBytes: machine.backupPoints.uploadedSinceBackupBytes,
      isRepairedSinceBackup: machine.backupPoints.isRepairedSinceBackup,
      ...Object.fromEntries(points),
    }
  }
}
