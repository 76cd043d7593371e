/** Starts Argo CD's controllers, and reads the result of a sync from the status of its Applications. */
import { networkInterfaces } from 'node:os'
import { delimiter, join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { freePort, type Testbed } from '../testbed.js'
import type { Case, SyncResult } from '../tool.js'
import { definitionsIn, sourcePath } from '../upstream.js'
import { argoFile, argoObject } from './draft.js'

/** `argocd` is all of Argo CD's programs in one. */
export const programs = ['argocd', 'redis-server']

const root = '/apis/argoproj.io/v1alpha1/namespaces/argocd'
const silenceMs = 240_000
const pollMs = 500
const refresh = 'argocd.argoproj.io/refresh'
const setRefresh = 'argocd.argoproj.io/application-set-refresh'

/** The application controller serves its metrics on every address, and has no flag against that. */
export const notIsolated = (): string | false =>
  Object.values(networkInterfaces()).some((addresses) => addresses.some(({ internal }) => !internal)) &&
  'Argo CD must run in a network namespace that has only loopback'

export async function start(testbed: Testbed): Promise<void> {
  if (notIsolated()) throw new Error(String(notIsolated()))
  const metadata = (name) => ({ name, namespace: 'argocd', labels: { 'app.kubernetes.io/part-of': 'argocd' } })
  const everything = [{ group: '*', kind: '*' }]
  await testbed.cluster.apply(definitionsIn('argo-cd/manifests/crds'))
  await testbed.cluster.apply([
    { apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'argocd' } },
    { apiVersion: 'v1', kind: 'ConfigMap', metadata: metadata('argocd-cm') },
    { apiVersion: 'v1', kind: 'Secret', metadata: metadata('argocd-secret'), stringData: { 'server.secretkey': 'unused' } },
    argoObject('AppProject', 'default', {
      sourceRepos: ['*'],
      destinations: [{ server: '*', namespace: '*' }],
      clusterResourceWhitelist: everything,
    }),
  ])
  const [redisPort, repoPort] = [await freePort(), await freePort()]
  const redis = `--redis=127.0.0.1:${redisPort}`
  const client = ['--repo-server-plaintext', '--namespace=argocd']
  const run = (name: string, args: string[]): void =>
    testbed.run('argocd', [...args, '--loglevel=warn'], {
      // The repo server runs a script from there after each checkout.
      PATH: [process.env['PATH'], sourcePath('argo-cd/hack')].join(delimiter),
      ARGOCD_BINARY_NAME: name,
      ARGOCD_FAKE_IN_CLUSTER: 'true',
      ARGOCD_GPG_ENABLED: 'false',
      ARGOCD_SYNC_WAVE_DELAY: '1',
      ARGOCD_ASK_PASS_SOCK: join(testbed.folder, 'askpass.sock'),
      ARGOCD_PLUGINSOCKFILEPATH: join(testbed.folder, 'plugins'),
    })
  testbed.run('redis-server', ['--bind', '127.0.0.1', '--port', String(redisPort), '--save', ''])
  run('argocd-repo-server', [
    redis,
    '--disable-tls',
    '--client-ca-path=',
    '--address=127.0.0.1',
    `--port=${repoPort}`,
    '--metrics-address=127.0.0.1',
    '--metrics-port=0',
  ])
  await untilListening(testbed, repoPort)
  run('argocd-application-controller', [
    ...client,
    redis,
    `--repo-server=127.0.0.1:${repoPort}`,
    '--metrics-port=0',
    '--app-resync=0',
    '--sync-timeout=100',
  ])
  const listeners = ['--metrics-addr=0', '--probe-addr=0', '--webhook-addr=127.0.0.1:0']
  run('argocd-applicationset-controller', [...client, ...listeners, `--argocd-repo-server=127.0.0.1:${repoPort}`])
}

const untilListening = (testbed: Testbed, port: number) =>
  until('the repo server', async () => {
    // This rejects if a program has ended.
    await testbed.request('GET', '/version')
    return fetch(`http://127.0.0.1:${port}`).then(
      () => true,
      ({ cause }) => cause?.code !== 'ECONNREFUSED',
    )
  })

async function until(what: string, read) {
  const deadline = performance.now() + silenceMs
  for (let value = await read(); ; value = await read()) {
    if (value) return value
    if (performance.now() > deadline) throw new Error(`${what} reports nothing`)
    await pause(pollMs)
  }
}

/**
 * Applies the commit's Argo CD objects, as something outside the repository would. The sync has succeeded if every Application is then
 * healthy, and differs from the commit only by objects that it may not prune.
 */
export async function sync(testbed: Testbed, subject: Case, commit: string, isFirst: boolean): Promise<SyncResult> {
  const objects = structuredClone([(isFirst ? subject.base : subject.next)[argoFile]].flat())
  const set = objects.find(({ kind }) => kind === 'ApplicationSet')
  // In the same write as the new spec, so that the controller never combines that with the commit that it has cached.
  if (set) set.metadata.annotations = { [setRefresh]: 'true' }
  const refusal = await testbed.cluster.apply(objects).then(
    () => undefined,
    ({ message }) => message,
  )
  const failure = refusal ?? (set && (await failureOfSet(testbed, `${root}/applicationsets/${set.metadata.name}`)))
  if (failure) return { succeeded: false, detail: failure }
  const names = await until('a deleted Application', async () => {
    const own = (await testbed.request('GET', `${root}/applications`)).items.filter(({ metadata }) => metadata.name.includes(subject.id))
    return !own.some(({ metadata }) => metadata.deletionTimestamp) && own.map(({ metadata }) => metadata.name)
  })
  const failures = await Promise.all(names.map((name) => failureOf(testbed, `${root}/applications/${name}`, commit)))
  const detail = failures.filter(Boolean).join('; ')
  return { succeeded: detail === '', detail }
}

const annotate = (testbed: Testbed, path: string, key: string, value: string) =>
  testbed.request('PATCH', path, { metadata: { annotations: { [key]: value } } }, 'application/merge-patch+json')

async function failureOfSet(testbed: Testbed, path: string): Promise<string | undefined> {
  const errorOf = ({ status }) => status?.conditions?.find(({ type, status }) => type === 'ErrorOccurred' && status === 'True')?.message
  const set = await until(path, async () => {
    const one = await testbed.request('GET', path)
    return (errorOf(one) || !one.metadata.annotations?.[setRefresh]) && one
  })
  return errorOf(set)
}

/** Has the controller compare the Application with the repository, and waits for the automatic sync that this may start. */
async function refreshed(testbed: Testbed, path: string) {
  await annotate(testbed, path, refresh, 'hard')
  return until(path, async () => {
    const one = await testbed.request('GET', path)
    const isRunning = one.operation || ['Running', 'Terminating'].includes(one.status?.operationState?.phase)
    return !one.metadata.annotations?.[refresh] && !isRunning && one
  })
}

async function failureOf(testbed: Testbed, path: string, commit: string): Promise<string | undefined> {
  await refreshed(testbed, path)
  const { text } = await until(`the health of ${path}`, async () => {
    const { status } = await refreshed(testbed, path)
    const { conditions = [], operationState, resources = [], health } = status
    const error = conditions.find(({ type }) => type.endsWith('Error'))
    if (error) return { text: error.message }
    if (['Failed', 'Error'].includes(operationState?.phase)) return { text: operationState.message }
    const revisions = [status.sync.revision ?? status.sync.revisions].flat()
    if (revisions.some((one) => one.length === commit.length && one !== commit)) return undefined
    const different = resources.find((one) => one.status === 'OutOfSync' && !one.requiresPruning)
    if (health.status === 'Progressing') return pause(2_000)
    if (different) return { text: `${different.kind} ${different.name} stays OutOfSync` }
    return { text: health.status === 'Degraded' ? 'it is Degraded' : undefined }
  })
  return text
}
