/**
 * Runs StorageVersionMigrations, one at a time for each resource, oldest first (pkg/controller/storageversionmigrator).
 *
 * A migration gets the condition Running, then records a resourceVersion, then rewrites every older object (rewrite.ts) and gets Succeeded
 * or Failed. Finally Running becomes False. Each step ends with one status write, so a restarted controller resumes at the right step.
 */

import { conditionIs, setCondition } from '../../api/meta/conditions.js'
import { inRelease } from '../../api/meta/promoted.js'
import { formatTime, parseTime } from '../../api/meta/time.js'
import type { Condition } from '../../api/types/meta-v1.js'
import type { StorageVersionMigration } from '../../api/types/storagemigration-v1beta1.js'
import { type DiscoveredResource, discover } from '../../client/discovery.js'
import type { Informer } from '../../client/informer.js'
import { customResourceDefinitions, storageVersionMigrations } from '../../client/resources.js'
import type { Controller, ControllerKit, ReconcileResult } from '../framework/controller.js'
import { recordMigrationEnd, recordMigrationStart } from './crd-status.js'
import { storageVersionMigratorDefinition } from './definition.js'
import { rewriteAll } from './rewrite.js'

const { name } = storageVersionMigratorDefinition
/** How long to wait for a resource to appear in discovery, because its CRD may be new. */
const discoveryTimeoutMs = 60_000
const retryMs = 1_000
const neededVerbs = ['update', 'patch', 'list']

type Migration = StorageVersionMigration
type MigrationInformer = Informer<Migration>

const resourceOf = ({ spec }: Migration) => ({ group: spec?.resource.group ?? '', resource: spec?.resource.resource ?? '' })
const keyOf = (migration: Migration): string => Object.values(resourceOf(migration)).join('/')
const has = ({ status }: Migration, type: string): boolean => conditionIs(status?.conditions, type, 'True')
const isFinished = (migration: Migration): boolean => has(migration, 'Succeeded') || has(migration, 'Failed')

export const storageVersionMigratorController: Controller = {
  name,
  start(kit) {
    const migrations = kit.watch(inRelease(storageVersionMigrations, kit.settings))
    const enqueue = (migration: Migration) => kit.queue.add(keyOf(migration))
    migrations.addHandler({ add: enqueue, update: (_old, migration) => enqueue(migration), delete: enqueue })
    return async (key, kit) => {
      const all = migrations.cache
        .list()
        .filter((one) => keyOf(one) === key)
        .sort((a, b) => (ageOf(a) < ageOf(b) ? -1 : 1))
      const ended = all.find((one) => isFinished(one) && has(one, 'Running'))
      if (ended) return finish(kit, migrations, ended)
      const running = all.find((one) => has(one, 'Running'))
      if (running) return advance(kit, migrations, running)
      const next = all.find((one) => !isFinished(one))
      return next ? begin(kit, migrations, next) : undefined
    }
  },
}

const ageOf = ({ metadata }: Migration): string => `${metadata.creationTimestamp ?? ''} ${metadata.name}`

async function begin(kit: ControllerKit, migrations: MigrationInformer, migration: Migration): Promise<undefined> {
  await recordMigrationStart(kit, resourceOf(migration), migration.metadata.name)
  await putCondition(kit, migrations, migration, {
    type: 'Running',
    status: 'True',
    reason: 'MigrationRunning',
    message: 'The migration is running',
  })
}

async function finish(kit: ControllerKit, migrations: MigrationInformer, migration: Migration): Promise<undefined> {
  await recordMigrationEnd(kit, resourceOf(migration), has(migration, 'Succeeded'))
  await putCondition(kit, migrations, migration, {
    type: 'Running',
    status: 'False',
    reason: 'MigrationCompleted',
    message: 'Migration completed',
  })
}

async function advance(kit: ControllerKit, migrations: MigrationInformer, migration: Migration): Promise<ReconcileResult | undefined> {
  const fail = (message: string): Promise<void> =>
    putCondition(kit, migrations, migration, { type: 'Failed', status: 'True', reason: 'StorageVersionMigrationFailed', message })
  const resource = await find(kit, migration)
  if (!resource) {
    if (kit.now() < (parseTime(migration.metadata.creationTimestamp) ?? 0) + discoveryTimeoutMs)
      return { requeueAfterMs: retryMs, polls: [customResourceDefinitions] }
    await fail('resource does not exist in discovery')
    return undefined
  }
  const until = migration.status?.resourceVersion
  if (until) {
    const failure = await rewriteAll(kit.client, resource, { until, fieldManager: name })
    if (failure !== undefined) await fail(`migration encountered unhandled error: ${failure}`)
    else
      await putCondition(kit, migrations, migration, {
        type: 'Succeeded',
        status: 'True',
        reason: 'StorageVersionMigrationSucceeded',
        message: '',
      })
  } else if (neededVerbs.every((verb) => resource.verbs.includes(verb))) {
    const { resourceVersion } = await kit.client.list(resource, { limit: 1, metadataOnly: true })
    await write(kit, migrations, { ...migration, status: { ...migration.status, resourceVersion } })
  } else {
    const { group, version } = resource
    const shown = JSON.stringify(`${group}/${version}, Resource=${resource.resource}`)
    await fail(`resource ${shown} does not support discovery operations: [${neededVerbs.join(' ')}]`)
  }
  return undefined
}

async function find({ client }: ControllerKit, migration: Migration): Promise<DiscoveredResource | undefined> {
  const { group, resource } = resourceOf(migration)
  return (await discover(client)).resources.find((one) => one.group === group && one.resource === resource)
}

async function putCondition(
  kit: ControllerKit,
  migrations: MigrationInformer,
  migration: Migration,
  condition: Pick<Condition, 'type' | 'status' | 'reason' | 'message'>,
): Promise<undefined> {
  const conditions = [...setCondition(migration.status?.conditions, condition, formatTime(kit.now()))]
  await write(kit, migrations, { ...migration, status: { ...migration.status, conditions } })
}

async function write({ client, writes, settings }: ControllerKit, migrations: MigrationInformer, migration: Migration): Promise<void> {
  writes.wrote(keyOf(migration), migrations, await client.updateStatus(inRelease(storageVersionMigrations, settings), migration))
}
