/** Tiering, backups and restores with real processes, against MinIO. */
import { testBucket } from './bucket/cases.ts'

testBucket('minio')
