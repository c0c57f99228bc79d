/** Other people's clients in groups, on a cluster. */
import { describe } from 'vitest'
import { Cluster } from '../rig/cluster.ts'
import { failoverCase, SETTINGS, sharingCases } from './group-client-cases.ts'

describe('against three brokers and three controllers', () =>
  sharingCases(() => Cluster.start({ settings: SETTINGS })))

failoverCase('kafkajs')
