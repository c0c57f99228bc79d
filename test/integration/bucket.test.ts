/** Tiering, backups and restores with real processes, against Garage. */
import { testBucket } from './bucket/cases.ts'
import { lostDisks } from './bucket/lost-disks.ts'
import { sameRecords } from './bucket/same-records.ts'

testBucket('garage', sameRecords, lostDisks)
