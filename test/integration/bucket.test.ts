/** Tiering, backups and restores with real processes, against Garage. */
import { testBucket } from './bucket/cases.ts'

testBucket('garage')
