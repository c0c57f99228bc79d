import { MetadataImage } from '@millrace/metadata'
import { apiVersionsHandler } from '../../../broker/src/handlers/api-versions.ts'

/** A broker's handler, for leaders that tests play themselves. */
export const handleApiVersions = apiVersionsHandler({ cluster: { image: MetadataImage.empty('cluster') } })
