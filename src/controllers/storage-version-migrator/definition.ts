/**
 * What a CustomResourceDefinition says of the migration of its objects: that one is under way, and afterwards in which
 * versions they are stored (pkg/controller/storageversionmigrator/migrationrunner.go).
 */
import { findCondition } from '../../api/meta/conditions.js'
import type { CustomResourceDefinition } from '../../api/types/apiextensions-v1.js'
import type { GroupResource } from '../../api/types/meta-v1.js'
import type { Client } from '../../client/client.js'
import { customResourceDefinitions } from '../../client/resources.js'
import { isNotFound } from '../../client/status-error.js'
import { formatTime } from '../../client/time.js'

const fieldManager = 'migration-runner-controller'
const migrating = 'StorageMigrating'

type Kit = { readonly client: Client; now(): number }

/** Notes that the migration of this name runs; nothing for a resource that no definition has made. */
export async function noteStart(kit: Kit, resource: GroupResource, migration: string): Promise<void> {
  const definition = await definitionOf(kit, resource)
  const words = { status: 'True', reason: 'MigrationRunning', message: `Migration ${migration} is running` }
  if (definition) await tell(kit, definition, words)
}

/** Records the result. Old stored versions are dropped only after a success, and only if the definition has not changed since. */
export async function noteEnd(kit: Kit, resource: GroupResource, succeeded: boolean): Promise<void> {
  const definition = await definitionOf(kit, resource)
  if (!definition) return
  const { metadata, spec, status } = definition
  const unchanged = findCondition(status?.conditions, migrating)?.observedGeneration === metadata.generation
  const stored = spec.versions.find(({ storage }) => storage)?.name
  const versions = unchanged
    ? ' and the stored versions have been updated'
    : ' but the stored versions have not been updated due to a generation mismatch'
  const words = succeeded
    ? { status: 'False', reason: 'MigrationSucceeded', message: `The migration has succeeded${versions}` }
    : { status: 'False', reason: 'MigrationFailed', message: 'The migration has failed' }
  await tell(kit, definition, words, succeeded && unchanged && stored ? [stored] : undefined)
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

/** A definition that has changed in between is a conflict, which brings another try. */
async function tell(
  { client, now }: Kit,
  { apiVersion, kind, metadata: { name, resourceVersion, generation } }: CustomResourceDefinition,
  words: { readonly status: string; readonly reason: string; readonly message: string },
  storedVersions?: string[],
): Promise<void> {
  const condition = { type: migrating, ...words, lastTransitionTime: formatTime(now()), observedGeneration: generation }
  const status = { conditions: [condition], ...(storedVersions ? { storedVersions } : {}) }
  const told = { apiVersion, kind, metadata: { name, resourceVersion }, status } as CustomResourceDefinition
  await client.apply(customResourceDefinitions, told, { subresource: 'status', fieldManager, force: true })
}
