/** The S3 store against MinIO, which checks signatures, dates and digests as AWS does. */
import { testS3Server } from '../rig/object-store-contract.ts'

testS3Server('minio')
