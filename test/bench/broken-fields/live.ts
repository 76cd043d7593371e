/**
 * Installs changed versions of an application on a live cluster, one at a time. It labels each installation as refused, harmless or a
 * failure, and records what `troupe why` reports about it.
 */
import { parseReference } from '../../../src/kubernetes/images/reference.js'
import { type Cluster, createCluster, type Explanation } from '../../../src/library/index.js'
import { startRegistry } from '../../support/registry.js'
import { type Application, containersOf, isWorkload, type Manifest, namespaceOf, refOf } from './applications.js'
import { provideImages } from './images.js'
import { findFailedRequest, ingressPorts, type Request, recordRequests } from './requests.js'
import { findStall } from './stalls.js'

/** The result of `troupe why` for the object `asked`. */
export interface Answer {
  readonly asked: string
  readonly explanation?: Explanation
  /** The message if the object does not exist. */
  readonly error?: string
}

export interface Observation {
  readonly label: 'refused' | 'harmless' | 'failure'
  readonly symptom?: 'stall' | Request['type']
  readonly evidence?: string
  /** For a failure, the answer about the object that was seen to fail. Otherwise, one for each workload, Service, Ingress and claim. */
  readonly answers: readonly Answer[]
}

/**
 * The error codes for a refused manifest. As upstream, server-side apply refuses a wrong type or quantity with a Status that has no reason,
 * which the client reports as 'RequestFailed'.
 */
const refusals = ['RequestFailed', 'Invalid', 'BadRequest', 'Forbidden', 'NotFound', 'UnknownResource', 'InvalidManifest']
const control = { kind: 'Job', metadata: { name: 'control' }, spec: { template: { spec: { containers: [{ image: 'control:1' }] } } } }

async function ask(cluster: Cluster, object: Manifest): Promise<Answer> {
  const asked = refOf(object)
  try {
    return { asked, explanation: await cluster.why(asked, { namespace: namespaceOf(object) }) }
  } catch (error) {
    if ((error as { code?: string }).code !== 'NotFound') throw error
    return { asked, error: (error as Error).message }
  }
}

function askAboutAll(cluster: Cluster, objects: readonly Manifest[]): Promise<Answer[]> {
  const chosen = objects.filter((one) => isWorkload(one) || ['Service', 'Ingress', 'PersistentVolumeClaim'].includes(one.kind))
  return Promise.all(chosen.map((object) => ask(cluster, object)))
}

async function observe(cluster: Cluster, original: readonly Manifest[], requests: Request[], objects: Manifest[]): Promise<Observation> {
  try {
    await cluster.apply(objects)
  } catch (error) {
    const { code, message } = error as { code: string; message: string }
    if (!refusals.includes(code)) throw error
    return { label: 'refused', evidence: message, answers: [] }
  }
  const stall = await findStall(cluster, objects, original)
  if (stall) return { label: 'failure', symptom: 'stall', evidence: stall.evidence, answers: [await ask(cluster, stall.workload)] }
  const failed = await findFailedRequest(cluster, requests, { objects, original })
  if (!failed) return { label: 'harmless', answers: await askAboutAll(cluster, objects) }
  const { type, origin, service } = failed.request
  // A Service name that is built into the program appears in no manifest, so a user would look up the name from the client's error.
  const subject = (type === 'built-in' ? original[service] : objects[origin]) as Manifest
  return { label: 'failure', symptom: type, evidence: failed.evidence, answers: [await ask(cluster, subject)] }
}

/** Starts a cluster for the application, and throws unless the unchanged application works on it. */
export async function startJudge({ name, objects: original, surroundings }: Application, programFile: string) {
  const registry = await startRegistry()
  await provideImages([...original, control], programFile, registry.push)
  const hosts = new Set(containersOf(original).map(({ image }) => parseReference(image).registry))
  const cluster = await createCluster({
    runtime: 'oci',
    replicas: 1,
    nodeCapacity: ['cpu=8', 'memory=32Gi'],
    addons: ['ingress', 'cloud'],
    addonOptions: { ingress: ingressPorts },
    registryMirrors: [...hosts].map((host) => `${host}=${registry.url}`),
    manifests: [...surroundings],
  })
  const stop = () => cluster.stop().finally(registry.stop)
  try {
    await cluster.apply([...original])
    const stall = await findStall(cluster, original, original)
    if (stall) throw new Error(`${refOf(stall.workload)} stalls: ${stall.evidence}`)
    const requests = await recordRequests(cluster, original)
    const answers = await askAboutAll(cluster, original)
    const judge = async (objects: Manifest[]): Promise<Observation> => {
      await cluster.reset(undefined, { timeoutMs: 120_000 })
      return observe(cluster, original, requests, objects)
    }
    return { unchanged: { requests, answers }, judge, stop }
  } catch (error) {
    await stop()
    throw new Error(`The unchanged application ${name} does not work: ${(error as Error).message}`, { cause: error })
  }
}
