/** Tiering, backups and restores with real processes, against MinIO. And the faults that CI only simulates, against Garage too. */
import { describe } from 'vitest'
import { testBucket } from './bucket/cases.ts'
import { faults } from './bucket/faults.ts'
import { lostDisks } from './bucket/lost-disks.ts'
import { sameRecords } from './bucket/same-records.ts'

describe('MinIO', () => testBucket('minio', sameRecords, faults, lostDisks))

describe('Garage', () => testBucket('garage', faults))
