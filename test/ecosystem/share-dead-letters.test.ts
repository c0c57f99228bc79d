/** Java's unmodified share consumer loses no record to a rejection or to the delivery limit (KIP-1191). */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Consumer } from '@millrace/consumer-client'
import { expect, it, onTestFinished } from 'vitest'
import { kafkaTool } from '../rig/group-member.ts'
import { run } from '../rig/installed-packages.ts'
import { SHORT_RUN_JVM } from '../rig/java.ts'
import { PATIENT_CLIENT } from '../rig/patient-settings.ts'
import { source } from './group-client.ts'
import { kafkaClassPath } from './java-program.ts'
import { ShareCluster } from './share-client-cases.ts'

const jars = kafkaTool('', []) && kafkaClassPath(['kafka-clients'])

it.runIf(jars !== null)(
  'a rejected record and one at the delivery limit reach the dead-letter topic, and can be redriven',
  async () => {
    const folder = mkdtempSync(join(tmpdir(), 'millrace-dead-letters-'))
    onTestFinished(() => rmSync(folder, { recursive: true }))
    await run('javac', ['-J-XX:TieredStopAtLevel=1', '-cp', jars!, '-d', folder, source('ShareMember.java')])
    const java = ['java', '-Xmx128m', ...SHORT_RUN_JVM, '-cp', `${folder}:${jars}`, 'ShareMember']
    await using place = await ShareCluster.start()
    await using consumer = new Consumer({
      bootstrap: place.cluster.bootstrap,
      group: 'mail',
      ...PATIENT_CLIENT,
    })
    const letters = consumer.deadLetters()
    await place.createQueue('mail')
    const sent = await place.send('mail', ['reject', 'accept', 'poison'])
    await using member = place.join(java, 'mail', 'explicit')
    await place.untilFinished('mail', 3, member)

    const found = (await Array.fromAsync(letters.list())).map(
      ({ value, failure }) => `${String(value)} ${failure.deliveryCount} ${failure.message}`,
    )
    const expected = sent.flatMap((value) => {
      if (value.startsWith('accept')) return []
      return value.startsWith('reject')
        ? `${value} 1 Offset rejected by client.`
        : `${value} 5 Offset delivery count exceeded the threshold.`
    })
    // A leader change may write a dead letter twice.
    expect(new Set(found)).toEqual(new Set(expected))

    await expect(letters.redrive()).rejects.toMatchObject({ code: 'GROUP_HAS_NO_WORKER' })
    expect(await letters.redrive({ to: 'source' })).toEqual({ sent: expected.length })
    await place.untilFinished('mail', 5, member)
  },
)
