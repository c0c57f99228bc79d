/** The S3 store against Garage. */
import { testS3Server } from '../rig/object-store-contract.ts'

testS3Server('garage')
