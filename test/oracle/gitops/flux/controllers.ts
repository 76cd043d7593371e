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
const pollMs = 700

export async function start(testbed: Testbed): Promise<void> {
  await testbed.cluster.apply(programs.flatMap((name) => definitionsIn(`${name}/config/crd/bases`)))
  await testbed.cluster.apply({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'flux-system' } })
  const storage = join(testbed.folder, 'artifacts')
  const address = `127.0.0.1:${await freePort()}`
  const shared = ['--metrics-addr=0', '--health-addr=127.0.0.1:0', '--concurrent=30', '--kube-api-qps=500', '--kube-api-burst=1000']
  mkdirSync(storage, { recursive: true })
  testbed.run('source-controller', [...shared, `--storage-path=${storage}`, `--storage-addr=${address}`, `--storage-adv-addr=${address}`])
  // Each build parses Kubernetes' schema again, so the garbage collector is most of its work.
  testbed.run('kustomize-controller', shared, { GOGC: '800' })
  testbed.run('helm-controller', shared)
}

/**
 * Flux retries, and one object's failure can end when another has synced. So this reconciles all the case's objects in rounds, until a
 * round changes nothing. The sync has succeeded if all are ready then.
 */
export async function sync(testbed: Testbed, subject: Case, commit: string, isFirst: boolean): Promise<SyncResult> {
  if (isFirst) await testbed.cluster.apply(subject.base[syncFile] as never, { fieldManager: 'kustomize-controller' })
  let previous = ''
  for (let round = 0; round < roundsMax; round++) {
    // The first round can change what a Kustomization reads, such as its variables, after it has synced.
    const repeats = (name: string): boolean => !isFirst && round === 1 && name !== subject.id
    const objects = await reconcileAll(testbed, subject.id, (one) => one.kind === 'Kustomization' && !repeats(one.metadata.name) && commit)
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

/** A build is slow. So an object for which `awaitedCommitOf` returns a commit syncs that by itself, and is asked to only after a failure. */
async function reconcileAll(testbed: Testbed, id: string, awaitedCommitOf: (object) => string | false) {
  const objects = []
  for (const [apiVersion, plural] of collections) {
    const { items } = await testbed.request('GET', `/apis/${apiVersion}/${plural}`)
    const own = items.filter(({ metadata }) => `${metadata.namespace}/${metadata.name}`.includes(id))
    const pathOf = ({ metadata }) => `/apis/${apiVersion}/namespaces/${metadata.namespace}/${plural}/${metadata.name}`
    const settle = (one) => {
      const commit = readyOf(one)?.status !== 'False' && awaitedCommitOf(one)
      return commit ? awaitResult(testbed, pathOf(one), (now) => hasTried(now, commit)) : reconcile(testbed, pathOf(one))
    }
    // An object is not ready while it is being reconciled, so those that depend on it come later.
    for (const wave of [own.filter(({ spec }) => !spec.dependsOn), own.filter(({ spec }) => spec.dependsOn)])
      objects.push(...(await Promise.all(wave.map(settle))).filter(Boolean))
  }
  return objects
}

const hasTried = (object, commit: string): boolean =>
  readyOf(object).status === 'False' || object.status.lastAppliedRevision?.endsWith(commit)

function ignoreDeleted(error): undefined {
  if (error.status !== 404) throw error
  return undefined
}

/** Does what `flux reconcile` does. */
async function reconcile(testbed: Testbed, path: string) {
  const token = randomUUID()
  const request = { metadata: { annotations: { 'reconcile.fluxcd.io/requestedAt': token } } }
  await testbed.request('PATCH', path, request, 'application/merge-patch+json').catch(ignoreDeleted)
  return awaitResult(testbed, path, ({ status }) => status.lastHandledReconcileAt === token)
}

/** Resolves with the object once it has a result that `isCurrent` accepts, or with undefined once it has been deleted. */
async function awaitResult(testbed: Testbed, path: string, isCurrent: (object) => boolean) {
  for (const deadline = performance.now() + silenceMs; ; await pause(pollMs)) {
    const object = await testbed.request('GET', path).catch(ignoreDeleted)
    if (!object) return undefined
    const { metadata, spec, status } = object
    const ready = readyOf(object)
    const isDecided = ready?.observedGeneration === metadata.generation && ready.status !== 'Unknown'
    if (!metadata.deletionTimestamp && (spec.suspend || (isDecided && isCurrent(object)))) return object
    if (performance.now() > deadline) throw new Error(`${path} reports nothing: ${JSON.stringify(status?.conditions)}`)
  }
}
