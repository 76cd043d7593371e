/** Finds the requests that the unchanged application serves, and repeats them on a changed one. */
import { once } from 'node:events'
import { get } from 'node:http'
import { get as getSecurely } from 'node:https'
import { text } from 'node:stream/consumers'
import { setTimeout as sleep } from 'node:timers/promises'
import type { Cluster } from '../../../src/library/index.js'
import { isBatch, isWorkload, type Manifest, namespaceOf, refOf, selects, templateOf } from './applications.js'
import { standIn } from './images.js'
import { isPodOf, podsIn } from './stalls.js'

export const ingressPorts = { httpPort: 18080, httpsPort: 18443 }

/** The place in a container's settings (its arguments, environment and mounted files) that holds the address of a dependency. */
interface Setting {
  readonly container: number
  readonly name: string
  /** The address's position among the words of the value, and its text in the unchanged application. */
  readonly position: number
  readonly word: string
}

export interface Request {
  /** `configured`: a pod calls an address in its settings. `built-in`: a pod calls a Service that no setting names. */
  readonly type: 'ingress' | 'external' | 'configured' | 'built-in'
  /** The positions in the application of the Service, and of the Ingress or workload from which the request starts. */
  readonly service: number
  readonly origin: number
  readonly host?: string
  readonly port?: number
  readonly path?: string
  readonly setting?: Setting
  /** The programs and ports that respond in the unchanged application. */
  readonly responders?: readonly string[]
}

export interface FailedRequest {
  readonly request: Request
  readonly evidence: string
}

type Settings = Record<string, string>
interface Client {
  readonly pod: Manifest
  /** The settings of each container, followed by those of each init container. */
  readonly settings: readonly Settings[]
}

const isError = (responses: readonly string[]): boolean => responses.some((one) => one.startsWith('error: '))
const wordsOf = (value: string) => [...value.matchAll(/[\w.-]+(?::\d+\b)?/g)]
const indexed = (objects: readonly Manifest[], test: (object: Manifest) => boolean) => [...objects.entries()].filter(([, one]) => test(one))
const isServer = (object: Manifest): boolean => isWorkload(object) && !isBatch(object)
const tcpPortsOf = ({ spec }: Manifest): Manifest[] => (spec.ports ?? []).filter(({ protocol = 'TCP' }) => protocol === 'TCP')

/** A running pod of each workload, with the settings that its containers have logged. */
async function clientsOf(cluster: Cluster, objects: readonly Manifest[], wanted: (index: number) => boolean): Promise<Map<number, Client>> {
  const pods = (await podsIn(cluster)).filter(({ metadata, status }) => !metadata.deletionTimestamp && status.phase === 'Running')
  const clients = new Map<number, Client>()
  for (const [index, workload] of indexed(objects, isServer)) {
    const pod = pods.find((one) => isPodOf(workload, one))
    if (!pod || !wanted(index)) continue
    const { containers, initContainers = [] } = (templateOf(workload) as Manifest).spec
    const read = async ({ name }) => JSON.parse(await cluster.client.logs(refOf(pod), { namespace: namespaceOf(pod), container: name }))
    clients.set(index, { pod, settings: await Promise.all([...containers, ...initContainers].map(read)) })
  }
  return clients
}

/**
 * Reads a dependency's HOST:PORT from the settings. If the address has no port, the port comes from a variable such as DB_PORT beside
 * DB_HOST, or from the next word, as in `nc db 5432`, or else is `defaultPort`.
 */
function addressIn(settings: Settings, { name, position, word }: Setting, defaultPort?: number): string | undefined {
  const words = wordsOf(settings[name] ?? '').map(([one]) => one)
  const at = words[position] !== word && words.includes(word) ? words.indexOf(word) : Math.min(position, words.length - 1)
  const host = words[at]
  if (host === undefined || host.includes(':')) return host
  const ports = [settings[name.replace(/(HOST(NAME)?|ADDR(ESS)?|SERVER)$/, 'PORT')], words[at + 1]]
  return `${host}:${ports.find((port) => /^\d+$/.test(port ?? '')) ?? defaultPort}`
}

/** A word counts as an address if it names a Service, and has a port or a domain, or follows `//`, `@` or a name such as DB_HOST. */
function configuredRequests(objects: readonly Manifest[], origin: number, { settings }: Client): Request[] {
  const values = settings.flatMap((all, container) => Object.entries(all).map(([name, value]) => ({ container, name, value })))
  return values.flatMap(({ container, name, value }) =>
    wordsOf(value).flatMap(({ 0: word, index }, position): Request[] => {
      const [host = '', namespace = namespaceOf(objects[origin] as Manifest)] = word.replace(/:\d+$/, '').split('.')
      const service = objects.findIndex((one) => one.kind === 'Service' && one.metadata.name === host && namespaceOf(one) === namespace)
      const [before, after] = [`${name}=${value.slice(0, index)}`, value.slice(index + word.length)]
      const isIntroduced = /(\/\/|@|(host(name)?|addr(ess)?|server|endpoint|nc -\w+|-h)\W{1,3})$/i.test(before) && !/^:\S*@/.test(after)
      if (service < 0 || !(isIntroduced || /[:.]/.test(word))) return []
      const port = tcpPortsOf(objects[service] as Manifest)[0]?.port
      return [{ type: 'configured', service, origin, port, setting: { container, name, position, word } }]
    }),
  )
}

function entryRequests(objects: readonly Manifest[]): Request[] {
  const ingresses = indexed(objects, ({ kind }) => kind === 'Ingress').flatMap(([origin, { spec }]) =>
    (spec.rules ?? []).flatMap(({ host = 'any.test', http }) =>
      http.paths.map(({ path = '/', pathType, backend }): Request => {
        const service = objects.findIndex(({ kind, metadata }) => kind === 'Service' && metadata.name === backend.service.name)
        const below = `${path.replace(/\/?(\.?[(*].*)?$/, '')}/page`
        return { type: 'ingress', service, origin, host, path: pathType === 'Exact' ? path : below }
      }),
    ),
  )
  const exposed = indexed(objects, ({ kind, spec }) => kind === 'Service' && ['NodePort', 'LoadBalancer'].includes(spec.type))
  const external = exposed.flatMap(([service, object]) =>
    tcpPortsOf(object).map((_, port): Request => ({ type: 'external', service, origin: service, port })),
  )
  return [...ingresses, ...external]
}

/** Sends 20 requests from this machine, and returns the distinct responses or the first error. It follows a redirect to HTTPS. */
async function callFromOutside(address: { host: string; port: number }, { host, path }: Request, timeoutMs: number): Promise<string[]> {
  const send = async (method: typeof get, port: number) => {
    const headers = { 'x-identify': 'yes', ...(host && { host }) }
    const options = { ...address, port, path, headers, agent: false, rejectUnauthorized: false, signal: AbortSignal.timeout(timeoutMs) }
    const [response] = await once(method(options), 'response')
    return { status: response.statusCode, body: await text(response) }
  }
  const responses = new Set<string>()
  try {
    for (let i = 0; i < 20; i++) {
      const first = await send(get, address.port)
      const { status, body } = first.status === 308 ? await send(getSecurely as typeof get, ingressPorts.httpsPort) : first
      if (status !== 200) return [`error: status ${status} for ${host}${path}`]
      responses.add(body)
    }
  } catch (error) {
    return [`error: ${(error as Error).message}`]
  }
  return [...responses]
}

/**
 * Returns the address at which outside clients reach a Service. They keep using the port from the original manifest. For an `external`
 * request, `request.port` is an index into the Service's TCP ports.
 */
async function externalAddress(cluster: Cluster, request: Request, { objects, original }: Installation) {
  const [was, object] = [original[request.service], objects[request.service]] as [Manifest, Manifest]
  const live: Manifest = await cluster.client.get(refOf(object), { namespace: namespaceOf(object) })
  const [port, isBalanced] = [tcpPortsOf(was)[request.port as number] as Manifest, was.spec.type === 'LoadBalancer']
  if (isBalanced) return { host: live.status.loadBalancer?.ingress?.[0]?.ip, port: port.port }
  return { host: '127.0.0.1', port: port.nodePort ?? live.spec.ports[was.spec.ports.indexOf(port)]?.nodePort }
}

export interface Installation {
  readonly objects: readonly Manifest[]
  readonly original: readonly Manifest[]
}

async function callFromPod(cluster: Cluster, { pod, settings }: Client, requests: readonly Request[], timeoutMs: number) {
  const addresses = requests.map(({ setting, host, port }) =>
    setting ? addressIn(settings[setting.container] ?? {}, setting, port) : `${host}:${port}`,
  )
  const command = [standIn, '--call', `${timeoutMs}ms`, ...addresses.filter((one) => one !== undefined)]
  const where = { namespace: namespaceOf(pod), container: pod.spec.containers[0].name, timeoutMs: 120_000 }
  const { stdout, stderr, exitCode } = await cluster.client.exec(refOf(pod), command, where)
  if (exitCode !== 0) throw new Error(`The client in ${pod.metadata.name} exited with ${exitCode}: ${stderr}`)
  const results: string[][] = JSON.parse(stdout)
  return addresses.map((address, i) => (address ? (results.shift() as string[]) : [`error: ${requests[i]?.setting?.name} has no address`]))
}

/** The responses to each request. A workload that is scaled to zero sends none, and its requests are left out. */
async function responsesTo(cluster: Cluster, requests: readonly Request[], installation: Installation, timeoutMs: number) {
  const responses = new Map<Request, string[]>()
  const clients = await clientsOf(cluster, installation.objects, (index) => requests.some(({ origin }) => origin === index))
  const fromPods = [...clients].map(async ([index, client]) => {
    const own = requests.filter(({ origin }) => origin === index)
    for (const [i, result] of (await callFromPod(cluster, client, own, timeoutMs)).entries()) responses.set(own[i] as Request, result)
  })
  const entries = requests.filter(({ type }) => type === 'ingress' || type === 'external')
  const fromOutside = entries.map(async (request) => {
    const ingress = { host: '127.0.0.1', port: ingressPorts.httpPort }
    const address = request.type === 'ingress' ? ingress : await externalAddress(cluster, request, installation)
    const isExposed = address.host && address.port
    responses.set(request, isExposed ? await callFromOutside(address, request, timeoutMs) : ['error: the Service has no outside address'])
  })
  await Promise.all([...fromPods, ...fromOutside])
  return responses
}

/**
 * Finds the requests that the unchanged application serves, and records who responds to each. Every Ingress path, exposed port and
 * configured address must work, or this throws. Any other port of a Service is called by name, from the first workload that reaches it,
 * because a program may have that name built in.
 */
export async function recordRequests(cluster: Cluster, objects: readonly Manifest[]): Promise<Request[]> {
  const installation = { objects, original: objects }
  const clients = await clientsOf(cluster, objects, () => true)
  const declared = [...entryRequests(objects), ...[...clients].flatMap(([index, client]) => configuredRequests(objects, index, client))]
  const builtIn = indexed(objects, ({ kind }) => kind === 'Service').flatMap(([service, object]) => {
    const callers = [...clients.keys()].filter((index) => !selects(object, objects[index] as Manifest))
    const isUsed = declared.some((request) => request.service === service)
    const ports = tcpPortsOf(object).slice(isUsed ? 1 : 0)
    return ports.map(({ port }) =>
      callers.map((origin): Request => ({ type: 'built-in', service, origin, host: object.metadata.name, port })),
    )
  })
  const responses = await responsesTo(cluster, [...declared, ...builtIn.flat()], installation, 5000)
  const works = (request: Request) => !isError(responses.get(request) as string[])
  const broken = declared.find((request) => !works(request))
  if (broken) throw new Error(`${JSON.stringify(broken)} fails with ${responses.get(broken)}`)
  const requests = [...declared, ...builtIn.flatMap((candidates) => candidates.find(works) ?? [])]
  return requests.map((request) => ({ ...request, responders: responses.get(request) as string[] }))
}

/** Returns the first request that gets an error, or a response from another program or port, in three tries with growing time limits. */
export async function findFailedRequest(
  cluster: Cluster,
  requests: readonly Request[],
  installation: Installation,
): Promise<FailedRequest | undefined> {
  let failed = requests.map((request) => ({ request, evidence: '' }))
  for (const timeoutMs of [500, 1000, 2500]) {
    const responses = await responsesTo(
      cluster,
      failed.map(({ request }) => request),
      installation,
      timeoutMs,
    )
    failed = failed.flatMap(({ request }) => {
      const wrong = responses.get(request)?.find((one) => !request.responders?.includes(one))
      return wrong === undefined ? [] : [{ request, evidence: isError([wrong]) ? wrong : `${wrong} responded, not ${request.responders}` }]
    })
    if (failed.length === 0) return undefined
    await sleep(timeoutMs / 10)
  }
  return failed[0]
}
