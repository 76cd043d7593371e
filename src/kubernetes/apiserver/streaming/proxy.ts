/**
 * The proxy subresource of Pods, Services and Nodes (apimachinery/pkg/util/proxy). The request reaches a Pod through its kubelet. Redirects
 * and HTML links in the response are rewritten to go through the proxy.
 *
 * A Service resolves to one of its ready Pod endpoints. A Node resolves to its kubelet's API, or to another port on the node.
 */

import { CodedError } from '../../../base/errors.js'
import { type Component, metricsPorts } from '../../../base/pod-route.js'
import { getOwn, put } from '../../../base/records.js'
import { ApiError, badRequest, notFound, serviceUnavailable } from '../../api/meta/status.js'
import { actorOfPod, allControllers, isActorPod } from '../../api/pods/actor-pods.js'
import type { Pod, Service } from '../../api/types/core-v1.js'
import type { EndpointSlice } from '../../api/types/discovery-v1.js'
import type { ByteDuplex, HttpRequest, HttpResponse } from '../../http/listener.js'
import { splice } from '../../http/upgrade.js'
import type { DialTarget, Kubelet, Kubelets } from '../kubelets/kubelet.js'
import { type Components, type ComponentTarget, componentTarget } from '../metrics/components.js'
import type { ApiCall, ResourceTarget } from '../pipeline/request.js'
import type { ExchangeResponse, Forwarding, HeaderList } from '../ports/forwarding.js'
import { reasonOf } from '../ports/outbound.js'
import type { Lookup } from '../watch-cache/lookup.js'
import { containersOf, nodeOf, podOf, requireContainers } from './pod.js'
import { unforwardedHeaders } from './proxy-headers.js'
import { relink } from './relink.js'

interface Options {
  readonly kubelets: Kubelets
  readonly lookup: Lookup
  readonly components: Components
  /** Absent in the simulator. */
  readonly forwarding: Forwarding | undefined
}

interface Destination extends DialTarget {
  readonly kubelet: Kubelet
  /** For the Host header. */
  readonly name: string
}

const defaultPorts = { http: 80, https: 443 }
const htmlBytesMax = 16 * 1024 * 1024

/** Throws ApiError 400, 404 or 503. */
export async function serveProxy(call: ApiCall, incoming: HttpRequest, options: Options): Promise<HttpResponse> {
  const target = call.target as ResourceTarget
  const base = call.path.slice(0, call.path.length - target.rest.length).replace(/\/$/, '')
  const mark = incoming.url.indexOf('?')
  const query = mark < 0 ? '' : incoming.url.slice(mark)
  const component = componentAt(target, options)
  if (component) {
    const request = { method: call.method, path: `/${target.rest}`, query: call.query, user: async () => call.user }
    return options.components.serve(component, request)
  }
  const to = await destinationOf(target, options)
  if (target.rest === '' && !call.path.endsWith('/') && (call.method === 'GET' || call.method === 'HEAD'))
    return { type: 'whole', status: 301, headers: { location: `${call.path}/${query}` }, body: '' }
  const path = `/${target.rest}${query}`
  return (!to.pod && to.port === to.kubelet.port ? to.kubelet.proxy(path, incoming) : relay(incoming, to, path, base, options)).catch(
    throwUnavailable,
  )
}

/**
 * The component whose metrics port the target names: on a local node, on an actor's pod, or on the Service kube-dns.
 * A node's port that a user's pod holds leads to that pod.
 */
function componentAt({ kind, namespace, name }: ResourceTarget, { components, lookup }: Options): ComponentTarget | undefined {
  const [, host, port] = splitName(name, kind.kind)
  const component = (Object.keys(metricsPorts) as Component[]).find((one) => String(metricsPorts[one]) === port)
  if (kind.kind === 'Node') {
    const listensThere = (pod: Pod): boolean =>
      pod.spec?.nodeName === host &&
      !isActorPod(pod) &&
      Boolean(pod.spec?.containers.some(({ ports }) => ports?.some(({ hostPort }) => String(hostPort) === port)))
    const isFree = component && components.isLocal(host) && !lookup.list<Pod>({ group: '', resource: 'pods' }).some(listensThere)
    return isFree ? componentTarget(component, host) : undefined
  }
  if (kind.kind === 'Pod') {
    const pod = component && lookup.get({ group: '', resource: 'pods' }, namespace, host)
    const actor = pod && actorOfPod(pod)
    if (!actor) return undefined
    const found = componentTarget(component, nodeOf(pod) ?? '', Number(actor.split('-')[1]))
    return found.actor === actor || (component === 'controllers' && actor === allControllers) ? found : undefined
  }
  if (namespace !== 'kube-system' || host !== 'kube-dns' || (component !== 'dns' && port !== 'metrics')) return undefined
  const service = lookup.get<Service>({ group: '', resource: 'services' }, namespace, host)
  // With a selector, it leads to a user's own server.
  return service && !service.spec?.selector ? componentTarget('dns', '') : undefined
}

export function throwUnavailable(error: unknown): never {
  throw error instanceof ApiError ? error : serviceUnavailable(`error trying to reach service: ${reasonOf(error)}`)
}

async function relay(incoming: HttpRequest, to: Destination, target: string, base: string, { forwarding }: Options): Promise<HttpResponse> {
  const connection = await to.kubelet.dial(to, incoming.signal)
  try {
    if (!forwarding) throw new Error('network is unreachable')
    const request = { method: incoming.method, target, headers: requestHeaders(incoming, to), body: bodyOf(incoming) }
    const response = await forwarding.exchange(connection, request)
    if (response.status !== 101) return await rewriteResponse({ ...response, body: closingAfter(response.body, connection) }, base)
    return {
      type: 'raw',
      headers: Object.fromEntries(response.headers),
      run: (client) => splice(client, { ...connection, received: response.body }),
    }
  } catch (error) {
    connection.destroy()
    throw error
  }
}

async function* closingAfter(body: AsyncIterable<Uint8Array>, connection: ByteDuplex): AsyncGenerator<Uint8Array> {
  try {
    yield* body
  } finally {
    connection.destroy()
  }
}

function requestHeaders(incoming: HttpRequest, to: Destination): [string, string][] {
  const headers: [string, string][] = [['Host', `${to.name}:${to.port}`]]
  for (const [name, value] of Object.entries(incoming.headers)) {
    if (unforwardedHeaders.has(name) || name === 'content-length' || name.startsWith(':') || name.startsWith('impersonate-')) continue
    headers.push([name, value])
  }
  headers.push(['X-Forwarded-For', incoming.remote.replace(/:\d+$/, '')], ['X-Forwarded-Proto', 'https'], ['X-Forwarded-Uri', incoming.url])
  if (incoming.upgrade) return [...headers, ['Connection', 'Upgrade'], ['Upgrade', incoming.headers.upgrade ?? '']]
  headers.push(['Connection', 'close'])
  if (incoming.headers['content-length'] !== undefined) headers.push(['Content-Length', incoming.headers['content-length']])
  else if (mayHaveBody(incoming)) headers.push(['Transfer-Encoding', 'chunked'])
  return headers
}

function mayHaveBody({ method }: HttpRequest): boolean {
  return method === 'POST' || method === 'PUT' || method === 'PATCH' || method === 'DELETE'
}

function bodyOf(incoming: HttpRequest): AsyncIterable<Uint8Array> | undefined {
  const length = incoming.headers['content-length']
  const isEmpty = length === undefined ? !mayHaveBody(incoming) : length === '0'
  return incoming.upgrade || isEmpty ? undefined : incoming.bodyStream()
}

const headerOf = (headers: HeaderList, name: string): string | undefined => headers.find(([one]) => one.toLowerCase() === name)?.[1]

async function rewriteResponse({ status, headers, body }: ExchangeResponse, base: string): Promise<HttpResponse> {
  const kept: Record<string, string | readonly string[]> = {}
  for (const [name, value] of headers) {
    const key = name.toLowerCase()
    if (unforwardedHeaders.has(key)) continue
    const known = getOwn(kept, key)
    put(kept, key, known === undefined ? value : [known, value].flat())
  }
  const location = headerOf(headers, 'location')
  if (location?.startsWith('/') && !location.startsWith('//')) kept.location = `${base}${location}`
  const isHtml = headerOf(headers, 'content-type')?.startsWith('text/html') && headerOf(headers, 'content-encoding') === undefined
  if (!isHtml) return { type: 'stream', status, headers: kept, chunks: body }
  delete kept['content-length']
  return { type: 'whole', status, headers: kept, body: relink(await textOf(body), base) }
}

async function textOf(body: AsyncIterable<Uint8Array>): Promise<string> {
  const decoder = new TextDecoder()
  let text = ''
  for await (const bytes of body) {
    text += decoder.decode(bytes, { stream: true })
    if (text.length > htmlBytesMax) throw new CodedError('BadResponse', `Cannot proxy a page: it is longer than ${htmlBytesMax} bytes`)
  }
  return text + decoder.decode()
}

async function destinationOf({ kind, namespace, name }: ResourceTarget, { lookup, kubelets }: Options): Promise<Destination> {
  const [scheme, host, port] = splitName(name, kind.kind)
  const tls = scheme === 'https'
  if (kind.kind === 'Node') {
    const nodes = { group: '', resource: 'nodes' }
    if (!lookup.get(nodes, '', host)) await lookup.refresh()
    if (!lookup.get(nodes, '', host)) throw notFound(nodes, host)
    const kubelet = kubelets(host)
    return { kubelet, name: host, port: port === '' ? kubelet.port : portNumber(port), tls }
  }
  const { node, ...destination } = await (kind.kind === 'Service' ? serviceDestination : podDestination)(namespace, host, port, lookup, tls)
  return { ...destination, kubelet: kubelets(node), name: destination.pod.pod, tls }
}

function portNumber(text: string): number {
  const number = Number(text)
  if (!Number.isInteger(number) || number < 1 || number > 65_535) throw badRequest(`invalid port ${JSON.stringify(text)}`)
  return number
}

/** `name`, `name:port` or `scheme:name:port` (apimachinery util/net SplitSchemeNamePort). */
function splitName(id: string, kind: string): [string, string, string] {
  const parts = id.split(':')
  const [scheme, name, port] =
    parts.length === 1
      ? ['', parts[0] ?? '', '']
      : parts.length === 2
        ? ['', parts[0] ?? '', parts[1] ?? '']
        : [parts[0] ?? '', parts[1] ?? '', parts[2] ?? '']
  if (parts.length > 3 || name === '' || !['', 'http', 'https'].includes(scheme))
    throw badRequest(`invalid ${kind.toLowerCase()} request ${JSON.stringify(id)}`)
  return [scheme, name, port]
}

type PodDestination = Required<Omit<DialTarget, 'tls'>> & { readonly node: string }

async function podDestination(namespace: string, name: string, port: string, lookup: Lookup, tls: boolean): Promise<PodDestination> {
  const pod = await podOf({ namespace, name }, lookup)
  requireContainers(pod)
  const node = nodeOf(pod)
  const { podIP } = (pod.status ?? {}) as { podIP?: string }
  if (node === undefined || !podIP) throw badRequest('address not allowed')
  const declared = containersOf(pod).find(({ ports }) => ports && ports.length > 0)?.ports?.[0]?.containerPort
  const number = port === '' ? (declared ?? defaultPorts[tls ? 'https' : 'http']) : portNumber(port)
  return { pod: { namespace, pod: name, ip: podIP }, node, port: number }
}

async function serviceDestination(namespace: string, name: string, port: string, lookup: Lookup): Promise<PodDestination> {
  try {
    return cachedServiceDestination(namespace, name, port, lookup)
  } catch {
    // The Service, its port or its endpoints may be newer than the watch cache.
    await lookup.refresh()
    return cachedServiceDestination(namespace, name, port, lookup)
  }
}

function cachedServiceDestination(namespace: string, name: string, port: string, lookup: Lookup): PodDestination {
  const services = { group: '', resource: 'services' }
  const service = lookup.get<Service>(services, namespace, name)
  if (!service) throw notFound(services, name)
  const portName = portNameOf(service, port)
  const slices = lookup
    .list<EndpointSlice>({ group: 'discovery.k8s.io', resource: 'endpointslices' }, namespace)
    .filter(({ metadata }) => metadata.labels?.['kubernetes.io/service-name'] === name)
  for (const { endpoints = [], ports = [] } of slices) {
    const number = ports.find((one) => (one.name ?? '') === portName)?.port
    if (number === undefined) continue
    for (const { conditions, targetRef } of endpoints) {
      if (conditions?.ready === false || targetRef?.kind !== 'Pod') continue
      const pod = lookup.get({ group: '', resource: 'pods' }, targetRef.namespace ?? namespace, targetRef.name ?? '')
      const node = pod && nodeOf(pod)
      // Use the Pod's own IP, because anyone who can write the EndpointSlice controls the endpoint's address.
      const { podIP: ip = '' } = (pod?.status ?? {}) as { podIP?: string }
      if (node !== undefined)
        return { pod: { namespace: targetRef.namespace ?? namespace, pod: targetRef.name ?? '', ip }, node, port: number }
    }
  }
  throw serviceUnavailable(`no endpoints available for service ${JSON.stringify(port === '' ? name : `${name}:${port}`)}`)
}

/** Resolves the port in a proxy path to a Service port name. It may be a name or a number, or omitted if the Service has one port. */
function portNameOf({ spec, metadata }: Service, port: string): string {
  const ports = spec?.ports ?? []
  if (port === '') return ports.length === 1 ? (ports[0]?.name ?? '') : ''
  if (!/^\d+$/.test(port)) return port
  const found = ports.find((one) => one.port === Number(port))
  if (!found) throw serviceUnavailable(`no service port ${port} found for service ${JSON.stringify(metadata.name)}`)
  return found.name ?? ''
}
