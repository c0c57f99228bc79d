/** Creates and deletes topics, and reads and changes their configs. */
import { HttpError, RequestFields } from '@millrace/http'
import type { Admin } from '@millrace/client'
import type {
  AlterConfigRequest,
  ConfigView,
  NewTopicRequest,
  TopicDetails,
  TopicIdentity,
} from '../shared/action-view.ts'
import { PARTITIONS_MAX, REPLICAS_MAX } from '../shared/action-view.ts'
import { bidiIsolate } from '../shared/plain-text.ts'
import { plural } from '../shared/quantities.ts'
import type { Action } from './action.ts'
import { guardApplications } from './application-guard.ts'
import { requireSameTopic, describeTopic, parseTopicIdentity, rejectInternalTopic } from './known-topic.ts'

export const createTopic: Action<NewTopicRequest> = {
  parse(body) {
    const fields = new RequestFields(body)
    return {
      topic: fields.text('topic'),
      partitions: fields.integerOrNull('partitions', 1, PARTITIONS_MAX),
      replicationFactor: fields.integerOrNull('replicationFactor', 1, REPLICAS_MAX),
    }
  },
  async run({ admin }, { topic, partitions, replicationFactor }) {
    const [created] = await admin.createTopics([
      { name: topic, partitions: partitions ?? undefined, replicationFactor: replicationFactor ?? undefined },
    ])
    return `Created ${topic} with ${plural(created!.partitions, 'partition')}`
  },
}

export const deleteTopic: Action<TopicIdentity> = {
  parse: (body) => parseTopicIdentity(new RequestFields(body)),
  async run(clients, identity) {
    const { admin } = clients
    rejectInternalTopic(await requireSameTopic(admin, identity))
    const warnings = await guardApplications(clients, { action: 'delete', topic: identity.topic })
    await admin.deleteTopics([identity.topic])
    return `Deleted ${identity.topic}${warnings}`
  },
}

export const alterTopic: Action<AlterConfigRequest> = {
  parse(body) {
    const fields = new RequestFields(body)
    const changes = fields
      .list('changes')
      .map((each) => ({ name: each.text('name'), from: each.textOrNull('from'), to: each.textOrNull('to') }))
    return { ...parseTopicIdentity(fields), changes }
  },
  async run(clients, request) {
    const { admin } = clients
    const { topic, changes } = request
    rejectInternalTopic(await requireSameTopic(admin, request))
    const values = new Map((await fetchTopicConfigs(admin, topic)).map(({ name, value }) => [name, value]))
    for (const { name, from } of changes) {
      if (!values.has(name)) throw new HttpError(400, `${topic} has no config ${bidiIsolate(name)}`)
      if (values.get(name) !== from)
        throw new HttpError(409, `${name} has changed in the meantime, so nothing was saved: check it again`)
    }
    const set = Object.fromEntries(changes.flatMap(({ name, to }) => (to === null ? [] : [[name, to]])))
    const remove = changes.filter(({ to }) => to === null).map(({ name }) => name)
    const warnings = await guardApplications(clients, { action: 'configure', topic, set, remove })
    await admin.alterConfigs([{ type: 'topic', name: topic, set, remove }])
    return `Changed ${changes.map(({ name }) => name).join(', ')} of ${topic}${warnings}`
  },
}

export async function fetchTopicDetails(admin: Admin, topic: string): Promise<TopicDetails> {
  const { topicId } = await describeTopic(admin, topic)
  return { topic, topicId, configs: await fetchTopicConfigs(admin, topic) }
}

async function fetchTopicConfigs(admin: Admin, topic: string): Promise<ConfigView[]> {
  const [described] = await admin.describeConfigs([{ type: 'topic', name: topic }])
  return described!.configs
    .map(({ name, value, source, isReadOnly }) => ({
      name,
      value,
      isOwn: source === 'dynamic-topic',
      isReadOnly,
    }))
    .toSorted((one, other) => (one.name < other.name ? -1 : 1))
}
