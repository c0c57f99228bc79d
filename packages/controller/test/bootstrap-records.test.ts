import { expect, test } from 'vitest'
import { bootstrapRecords } from '../src/bootstrap-records.ts'

const LEVEL_5 = { type: 'FeatureLevelRecord', name: 'millrace.version', featureLevel: 5 }
const WITH_MINIMUM = { staticEntries: new Map([['min.insync.replicas', '2']]) }
const imageWith = (features: Record<string, number>) => ({ features: new Map(Object.entries(features)) })

test('a metadata log begins with what is needed to read it', () => {
  expect(bootstrapRecords(imageWith({}), { staticEntries: new Map() })).toMatchObject([
    { type: 'FeatureLevelRecord', name: 'metadata.version' },
    LEVEL_5,
  ])
})

test('the minimum of in-sync replicas that its controller was started with holds for all brokers', () => {
  expect(bootstrapRecords(imageWith({}), WITH_MINIMUM).slice(2)).toMatchObject([
    { type: 'ConfigRecord', resourceType: 4, resourceName: '', name: 'min.insync.replicas', value: '2' },
  ])
})

test.for([
  [{}, [LEVEL_5]],
  [{ 'millrace.version': 4 }, [LEVEL_5]],
  [{ 'millrace.version': 5 }, []],
  [{ 'millrace.version': 6 }, []],
] as const)('a stored log with %j gets only the lowest level, if it lacks it', ([stored, records]) => {
  const image = imageWith({ 'metadata.version': 25, ...stored })
  expect(bootstrapRecords(image, WITH_MINIMUM)).toMatchObject(records)
})
