/** Starts Flux's controllers, and reads the result of a sync from their objects' conditions. */
import { randomUUID } from 'node:crypto'
import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { freePort, type Testbed } from '../testbed.js'
import type { Case, SyncResult } from '../tool.js'
import { definitionsIn } from '../upstream.js'
import { syncFile } from './draft.js'

export const programs = ['source-controller', 'kustomize-controller', 'helm-controller']

/** In the order in which one feeds the next. */
const collections = [
  ['source.toolkit.fluxcd.io/v1', 'gitrepositories'],
  ['source.toolkit.fluxcd.io/v1', 'helmrepositories'],
  ['kustomize.toolkit.fluxcd.io/v1', 'kustomizations'],
  ['source.toolkit.fluxcd.io/v1', 'helmcharts'],
  ['helm.toolkit.fluxcd.io/v2', 'helmreleases'],
]
const roundsMax = 10
const silenceMs = 240_000
const pollMs = 400

export async function start(testbed: Testbed): Promise<void> {
  await testbed.cluster.apply(programs.flatMap((name) => definitionsIn(`${name}/config/crd/bases`)))
  await testbed.cluster.apply({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'flux-system' } })
  const storage = join(testbed.folder, 'artifacts')
  const address = `127.0.0.1:${await freePort()}`
  const shared = ['--metrics-addr=0', '--health-addr=127.0.0.1:0', '--concurrent=30', '--kube-api-qps=500', '--kube-api-burst=1000']
  mkdirSync(storage, { recursive: true })
  testbed.run('source-controller', [...shared, `--storage-path=${storage}`, `--storage-addr=${address}`, `--storage-adv-addr=${address}`])
  testbed.run('kustomize-controller', shared)
  testbed.run('helm-controller', shared)
}

/**
 * Flux retries, and one object's failure can end when another has synced. So this reconciles all the case's objects in rounds, until a
 * round changes nothing. The sync has succeeded if all are ready then.
 */
export async function sync(testbed: Testbed, subject: Case, commit: string, isFirst: boolean): Promise<SyncResult> {
  if (isFirst) await testbed.cluster.apply(subject.base[syncFile] as never)
  let previous = ''
  for (let round = 0; round < roundsMax; round++) {
    const objects = await reconcileAll(testbed, subject.id)
    const state = JSON.stringify(objects.map(stateOf))
    if (state === previous) return resultOf(objects, subject, commit)
    previous = state
  }
  throw new Error(`Flux's objects still change after ${roundsMax} rounds`)
}

const readyOf = ({ status }) => status?.conditions?.find(({ type }) => type === 'Ready')

function stateOf(object): unknown[] {
  const { kind, metadata, status } = object
  const revision = status?.artifact?.revision ?? status?.lastAppliedRevision ?? status?.lastAttemptedRevision
  return [kind, metadata.name, metadata.generation, readyOf(object)?.status, readyOf(object)?.reason, revision]
}

function resultOf(objects, { id }: Case, commit: string): SyncResult {
  const failures = objects.flatMap((one) => {
    const name = `${one.kind} ${one.metadata.name}`
    if (one.spec.suspend) return `${name} is suspended`
    return readyOf(one).status === 'True' ? [] : `${name}: ${readyOf(one).message}`
  })
  const root = objects.find(({ kind, metadata }) => kind === 'Kustomization' && metadata.name === id)
  if (failures.length === 0 && !root?.status.lastAppliedRevision.endsWith(commit)) throw new Error('Flux is ready at another commit')
  return { succeeded: failures.length === 0, detail: failures.join('; ') }
}

async function reconcileAll(testbed: Testbed, id: string) {
  const objects = []
  for (const [apiVersion, plural] of collections) {
    const { items } = await testbed.request('GET', `/apis/${apiVersion}/${plural}`)
    const own = items.filter(({ metadata }) => `${metadata.namespace}/${metadata.name}`.includes(id))
    const pathOf = ({ metadata }) => `/apis/${apiVersion}/namespaces/${metadata.namespace}/${plural}/${metadata.name}`
    // An object is not ready while it is being reconciled, so those that depend on it come later.
    for (const wave of [own.filter(({ spec }) => !spec.dependsOn), own.filter(({ spec }) => spec.dependsOn)])
      objects.push(...(await Promise.all(wave.map((one) => reconcile(testbed, pathOf(one))))).filter(Boolean))
  }
  return objects
}

/** Does what `flux reconcile` does. Resolves with the object afterwards, or with undefined if it has been deleted. */
async function reconcile(testbed: Testbed, path: string) {
  const token = randomUUID()
  const request = { metadata: { annotations: { 'reconcile.fluxcd.io/requestedAt': token } } }
  const deadline = performance.now() + silenceMs
  try {
    let object = await testbed.request('PATCH', path, request, 'application/merge-patch+json')
    while (!hasHandled(object, token)) {
      if (performance.now() > deadline) throw new Error(`${path} reports nothing: ${JSON.stringify(object.status?.conditions)}`)
      await pause(pollMs)
      object = await testbed.request('GET', path)
    }
    return object
  } catch (error) {
    if (error.status === 404) return undefined
    throw error
  }
}

function hasHandled(object, token: string): boolean {
  const { metadata, spec, status } = object
  if (metadata.deletionTimestamp) return false
  const ready = readyOf(object)
  const isDecided = ready?.observedGeneration === metadata.generation && ready.status !== 'Unknown'
  return spec.suspend || (isDecided && status.lastHandledReconcileAt === token)
}
