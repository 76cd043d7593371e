/**
 * Records a migration in the status of the resource's CustomResourceDefinition: the StorageMigrating condition and, afterwards,
 * storedVersions (pkg/controller/storageversionmigrator/migrationrunner.go).
 */
import { findCondition } from '../../api/meta/conditions.js'
import { formatTime } from '../../api/meta/time.js'
import type { CustomResourceDefinition } from '../../api/types/apiextensions-v1.js'
import type { GroupResource } from '../../api/types/meta-v1.js'
import type { Client } from '../../client/client.js'
import { customResourceDefinitions } from '../../client/resources.js'
import { isNotFound } from '../../client/status-error.js'

const fieldManager = 'migration-runner-controller'
const migrating = 'StorageMigrating'

type Kit = { readonly client: Client; now(): number }

/** Records that the named migration is running. Does nothing for a resource without a CRD. */
export async function recordMigrationStart(kit: Kit, resource: GroupResource, migration: string): Promise<void> {
  const definition = await definitionOf(kit, resource)
  const fields = { status: 'True', reason: 'MigrationRunning', message: `Migration ${migration} is running` }
  if (definition) await applyStatus(kit, definition, fields)
}

/** Records the result. Old stored versions are dropped only after a success, and only if the definition has not changed since. */
export async function recordMigrationEnd(kit: Kit, resource: GroupResource, succeeded: boolean): Promise<void> {
  const definition = await definitionOf(kit, resource)
  if (!definition) return
  const { metadata, spec, status } = definition
  const unchanged = findCondition(status?.conditions, migrating)?.observedGeneration === metadata.generation
  const stored = spec.versions.find(({ storage }) => storage)?.name
  const versions = unchanged
    ? ' and the stored versions have been updated'
    : ' but the stored versions have not been updated due to a generation mismatch'
  const fields = succeeded
    ? { status: 'False', reason: 'MigrationSucceeded', message: `The migration has succeeded${versions}` }
    : { status: 'False', reason: 'MigrationFailed', message: 'The migration has failed' }
  await applyStatus(kit, definition, fields, succeeded && unchanged && stored ? [stored] : undefined)
}

async function definitionOf({ client }: Kit, { group, resource }: GroupResource): Promise<CustomResourceDefinition | undefined> {
  if (!group) return undefined
  try {
    return await client.get(customResourceDefinitions, `${resource}.${group}`)
  } catch (error) {
    if (isNotFound(error)) return undefined
    throw error
  }
}

/** The resourceVersion turns a concurrent change of the CRD into a conflict, which causes a retry. */
async function applyStatus(
  { client, now }: Kit,
  { apiVersion, kind, metadata: { name, resourceVersion, generation } }: CustomResourceDefinition,
  fields: { readonly status: string; readonly reason: string; readonly message: string },
  storedVersions?: string[],
): Promise<void> {
  const condition = { type: migrating, ...fields, lastTransitionTime: formatTime(now()), observedGeneration: generation }
  const status = { conditions: [condition], ...(storedVersions ? { storedVersions } : {}) }
  const applied = { apiVersion, kind, metadata: { name, resourceVersion }, status } as CustomResourceDefinition
  await client.apply(customResourceDefinitions, applied, { subresource: 'status', fieldManager, force: true })
}
