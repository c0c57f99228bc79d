/** Before the members start, an operator or another program may have left metadata that looks like a run's note. */
import { seededRng } from '@millrace/base'
import type { Admin } from '@millrace/client'
import { pick } from '../plan.ts'
import type { Scene } from './rude-service.ts'

export async function maybeLeaveForeignNote(admin: Admin, { plan, topic }: Scene): Promise<void> {
  const rng = seededRng(plan.seed).fork('foreign note')
  if (rng.below(3) !== 0) return
  const [described] = await admin.describeTopics([topic])
  const id = described!.topicId!.slice(0, 8)
  const metadata = pick(rng, [
    // The offset was moved back from 3, and its metadata kept.
    `;at:3,99,${id};done:r1.k.`,
    // A later release may have another form.
    `;at:0,99,${id};done:z______`,
    ';at:0,99,mirrored;done:r1.k.',
    '{"owner":"another program"};done:r1.k.',
  ])
  await admin.alterGroupOffsets(topic, [{ topic, partition: 0, offset: 0 }], { metadata })
}
