/** Registers and removes members through the hub's API, for the library and the command line. */
import { dirname, resolve } from 'node:path'
import { sleep } from '../../../base/clock.js'
import { CodedError, messageOf } from '../../../base/errors.js'
import { createSystemClock } from '../../../base/platform/system-clock.js'
import { findCondition } from '../../api/meta/conditions.js'
import { ApiError } from '../../api/meta/status.js'
import { type Client, createClient } from '../../client/client.js'
import { createHttpTransport } from '../../client/drivers/http.js'
import { readTextFile } from '../../client/drivers/user-file.js'
import { readRemote } from '../../client/kubeconfig.js'
import { secrets } from '../../client/resources.js'
import type { Transport } from '../../client/transport.js'
import { type MemberEndpoint, memberTimeoutMs } from '../connections.js'
import { credentialsNamespace, fieldManager, keepResourcesAnnotation, memberNamePattern } from '../names.js'
import { clusterIdOf, ignoreNotFound, isReady } from '../objects.js'
import type { Federation, FederationMember, JoinMemberOptions, MemberCallOptions, UnjoinMemberOptions } from '../protocol.js'
import { clusters, type MemberCluster } from '../resources.js'

const clock = createSystemClock()
const pollMs = 100

interface Session {
  readonly hub: Client
  readonly members: readonly MemberCluster[]
  readonly signal: AbortSignal
}

/** `kubeconfig` is the hub's, as a path or as text. */
export function federationOf(kubeconfig: string): Federation {
  async function call<T>(action: string, options: MemberCallOptions, run: (session: Session) => Promise<T>): Promise<T> {
    const { timeoutMs = 60_000 } = options
    const deadline = new AbortController()
    const timer = clock.after(timeoutMs, () => deadline.abort())
    const signal = AbortSignal.any([deadline.signal, ...(options.signal ? [options.signal] : [])])
    try {
      return await withClient(endpointOf(kubeconfig), signal, async (hub) => {
        const list = await hub.list(clusters).catch(ignoreNotFound)
        if (!list) throw new CodedError('NotAHub', 'this cluster is not a federation hub; start one with "troupe up --federation"')
        return run({ hub, members: list.items, signal })
      })
    } catch (cause) {
      if (options.signal?.aborted) throw new CodedError('Aborted', `Cannot ${action}: aborted`, { cause })
      if (signal.aborted)
        throw new CodedError('WaitTimeout', `Cannot ${action}: not finished after ${timeoutMs} ms; see "kubectl get clusters,works -A"`)
      const code = cause instanceof CodedError ? cause.code : (cause instanceof ApiError && cause.status.reason) || 'Internal'
      throw new CodedError(code, `Cannot ${action}: ${messageOf(cause)}`, { cause })
    } finally {
      timer.cancel()
    }
  }
  return {
    join: (name, options) => call(`join "${name}"`, options ?? {}, (session) => join(session, name, options)),
    unjoin: (name, options = {}) => call(`unjoin "${name}"`, options, (session) => unjoin(session, name, options)),
    members: (options = {}) => call('list the members', options, async ({ members }) => members.map(describe)),
  }
}

function endpointOf(kubeconfig: string, context?: string): MemberEndpoint {
  const isText = /^\s*\{|\n/.test(kubeconfig)
  const file = isText ? 'kubeconfig' : kubeconfig
  const read = (path: string): string => readTextFile(path, { role: 'the kubeconfig' })
  const choice = { context, refused: ['proxy-url', 'as', 'as-groups', 'as-uid'] }
  const remote = readRemote(file, isText ? kubeconfig : read(file), (path) => read(resolve(dirname(file), path)), choice)
  const { url: server, ca = '', certificate: cert = '', key = '', token = '', serverName = '', insecure = false } = remote
  return { server, ca, cert, key, token, serverName, insecure }
}

async function withClient<T>(endpoint: MemberEndpoint, signal: AbortSignal, run: (client: Client) => Promise<T>): Promise<T> {
  const http = createHttpTransport({ ...endpoint, timeoutMs: memberTimeoutMs })
  const transport: Transport = {
    request: (request) => http.request(request, { signal }),
    open: (request) => http.open(request, { signal }),
  }
  try {
    return await run(createClient({ transport, clock, userAgent: fieldManager }))
  } finally {
    http.close()
  }
}

async function join({ hub, members, signal }: Session, name: string, options: JoinMemberOptions): Promise<FederationMember> {
  if (typeof name !== 'string' || !new RegExp(memberNamePattern).test(name))
    throw new CodedError('InvalidOption', 'the name must be at most 48 lower-case letters, digits and dashes')
  if (typeof options?.kubeconfig !== 'string')
    throw new CodedError('InvalidOption', 'kubeconfig must be a path or the text of a kubeconfig')
  const endpoint = endpointOf(options.kubeconfig, options.context)
  const id = await withClient(endpoint, signal, clusterIdOf).catch((error: unknown) => {
    throw new CodedError('MemberUnreachable', `${endpoint.server}: ${messageOf(error)}`)
  })
  if (id === (await clusterIdOf(hub))) throw new CodedError('InvalidOption', "the kubeconfig is the hub's own")
  const twin = members.find(({ metadata, spec }) => spec.id === id && metadata.name !== name)
  if (twin) throw new CodedError('AlreadyExists', `this cluster is already the member "${twin.metadata.name}"`)
  const known = members.find(({ metadata }) => metadata.name === name)
  if (known?.spec.id && known.spec.id !== id)
    throw new CodedError('AlreadyExists', `the name belongs to another cluster, at ${known.spec.apiEndpoint}`)
  if (known?.metadata.deletionTimestamp) throw new CodedError('AlreadyExists', 'the member is still being removed')

  const type = { apiVersion: 'cluster.karmada.io/v1alpha1', kind: 'Cluster' }
  const secretRef = { namespace: credentialsNamespace, name }
  const { server: apiEndpoint, insecure: insecureSkipTLSVerification, ca, cert, key, token, serverName } = endpoint
  const spec = { id, syncMode: 'Push', apiEndpoint, secretRef, insecureSkipTLSVerification } as const
  const metadata = { name, labels: { ...options.labels } }
  const cluster = await (known ? hub.patch(clusters, name, 'merge', { metadata, spec }) : hub.create(clusters, { ...type, metadata, spec }))
  const ownerReferences = [{ ...type, name, uid: cluster.metadata.uid ?? '' }]
  const stringData = { caBundle: ca, 'tls.crt': cert, 'tls.key': key, token, serverName }
  await hub.apply(
    secrets,
    { apiVersion: 'v1', kind: 'Secret', metadata: { ...secretRef, ownerReferences }, stringData },
    { fieldManager, force: true },
  )
  for (;;) {
    const member = describe(await hub.get(clusters, name))
    if (member.ready) return member
    await sleep(clock, pollMs, signal)
  }
}

async function unjoin({ hub, members, signal }: Session, name: string, { keepResources }: UnjoinMemberOptions): Promise<void> {
  const cluster = members.find(({ metadata }) => metadata.name === name)
  if (!cluster)
    throw new CodedError(
      'NoSuchMember',
      `no such member; the members are: ${members.map(({ metadata }) => metadata.name).join(', ') || 'none'}`,
    )
  if (keepResources) await hub.patch(clusters, name, 'merge', { metadata: { annotations: { [keepResourcesAnnotation]: 'true' } } })
  else if (!isReady(cluster))
    throw new CodedError(
      'MemberUnreachable',
      'it is not ready, so its objects cannot be deleted. Use --keep-resources to leave them there.',
    )
  await hub.delete(clusters, name).catch(ignoreNotFound)
  while (await hub.get(clusters, name).catch(ignoreNotFound)) await sleep(clock, pollMs, signal)
}

function describe(cluster: MemberCluster): FederationMember {
  const { metadata, spec, status } = cluster
  const ready = isReady(cluster)
  return {
    name: metadata.name,
    server: spec.apiEndpoint,
    ready,
    ...(ready ? {} : { message: findCondition(status?.conditions, 'Ready')?.message ?? 'Not probed yet' }),
    ...(status?.kubernetesVersion ? { version: status.kubernetesVersion } : {}),
    labels: metadata.labels ?? {},
  }
}
