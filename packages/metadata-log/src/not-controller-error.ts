/** This node does not lead the metadata quorum, or no longer does. */
export class NotControllerError extends Error {
  override readonly name = 'NotControllerError'
}
