/** An expected failure of a release. Its message is all that the maintainer needs to read. */
export class ReleaseError extends Error {}
