/**
 * A soft deletion hides versions, but their schema ids still resolve. A hard deletion then removes the versions.
 *
 * Invariant: a version is never removed while a stored schema references it.
 */
import { authorize } from './access.ts'
import { respond, type Decision, type DecisionContext } from './decision.ts'
import { getAuthorizedVersion, requireVersions } from './reading.ts'
import { versionRecord } from './registering.ts'
import { RegistryError } from './registry-error.ts'
import type { RegistryImage, StoredVersion } from './registry-image.ts'
import type { RegistryRecord } from './registry-record.ts'
import type { Request } from './request.ts'
import { requireWritable } from './settings.ts'

const NOT_SOFT_DELETED_MESSAGE = 'was not deleted first before being permanently deleted'
const SOFT_DELETED_MESSAGE = 'was soft deleted. Set permanent=true to delete permanently'

export function handleDeleteSubject(request: Request, context: DecisionContext): Decision {
  const { image } = context
  const { subject } = request
  authorize(context, 'Delete', subject)
  const all = requireVersions(image, subject, true)
  const live = image.versions(subject)
  requireWritable(image, subject)
  if (request.hasFlag('permanent')) {
    if (live.length > 0)
      throw new RegistryError('SUBJECT_NOT_SOFT_DELETED', `Subject '${subject}' ${NOT_SOFT_DELETED_MESSAGE}`)
    return respond(versionNumbers(all), [
      ...hardDeleteRecords(image, all),
      { type: 'DELETE_SUBJECT', subject, version: null },
    ])
  }
  if (live.length === 0)
    throw new RegistryError('SUBJECT_SOFT_DELETED', `Subject '${subject}' ${SOFT_DELETED_MESSAGE}`)
  requireUnreferenced(image, live)
  // Use the highest version, even if it is already deleted. Compaction keeps only the subject's latest DELETE_SUBJECT record, so
  // this one must cover the earlier deletions too.
  const { version } = all.at(-1)!
  return respond(versionNumbers(live), [
    { type: 'DELETE_SUBJECT', subject, version },
    ...settingTombstones(image, subject),
  ])
}

export function handleDeleteVersion(request: Request, context: DecisionContext): Decision {
  const { image } = context
  const { subject } = request
  authorize(context, 'Delete', subject)
  const isPermanent = request.hasFlag('permanent')
  const found = getAuthorizedVersion(request, context, isPermanent || request.version !== -1)
  requireWritable(image, subject)
  const name = `Subject '${subject}' Version ${found.version}`
  if (isPermanent) {
    if (!found.isDeleted)
      throw new RegistryError('VERSION_NOT_SOFT_DELETED', `${name} ${NOT_SOFT_DELETED_MESSAGE}`)
    return respond(found.version, hardDeleteRecords(image, [found]))
  }
  if (found.isDeleted) throw new RegistryError('VERSION_SOFT_DELETED', `${name} ${SOFT_DELETED_MESSAGE}`)
  requireUnreferenced(image, [found])
  const settings = image.versions(subject).length === 1 ? settingTombstones(image, subject) : []
  return respond(found.version, [versionRecord({ ...found, isDeleted: true }), ...settings])
}

/** Deletes the newest version first, because it may reference an older version of the same subject. */
function hardDeleteRecords(image: RegistryImage, versions: readonly StoredVersion[]): RegistryRecord[] {
  requireUnreferenced(image, versions)
  const tombstones = versions.map(({ subject, version }): RegistryRecord => ({
    type: 'SCHEMA',
    subject,
    version,
    value: null,
  }))
  return [{ type: 'LAST_ID', id: image.lastId, skipped: image.idsSkipped }, ...tombstones.reverse()]
}

/** A subject's settings are deleted with its last version. */
function settingTombstones({ settings }: RegistryImage, subject: string): RegistryRecord[] {
  return (['CONFIG', 'MODE'] as const)
    .filter((type) => settings[type].has(subject))
    .map((type) => ({ type, subject, value: null }))
}

/**
 * Throws if another version references any of `versions`. A reference from a soft-deleted version prevents a hard deletion, but
 * not a soft deletion.
 */
function requireUnreferenced(image: RegistryImage, versions: readonly StoredVersion[]): void {
  const leaving = new Set(versions)
  for (const target of versions) {
    const needsTarget = (user: StoredVersion): boolean =>
      !leaving.has(user) && (target.isDeleted || !user.isDeleted)
    const referrer = image.referrersOf(target).find((schema) => [...schema.versions].some(needsTarget))
    if (referrer === undefined) continue
    throw new RegistryError(
      'STILL_REFERENCED',
      `One or more references exist to version ${target.version} of '${target.subject}'. Delete the schema with id ${referrer.id} first.`,
    )
  }
}

function versionNumbers(versions: readonly StoredVersion[]): number[] {
  return versions.map(({ version }) => version)
}
