/** `agnhost webhook` serves test admission webhooks, which deny or mutate objects that contain certain markers. */

import { text as readText } from 'node:stream/consumers'
import type { Flags } from './flags.js'
import { certificateOf, log, notFound, reply, serveHttp, urlOf } from './serve.js'

interface Container {
  readonly name: string
}

/** The fields of an object that the webhooks read. */
interface Reviewed {
  readonly metadata?: { readonly name?: string; readonly labels?: Readonly<Record<string, string>> }
  readonly data?: Readonly<Record<string, string>>
  readonly spec?: { readonly containers?: readonly Container[]; readonly initContainers?: readonly Container[] }
  /** A field of PodAttachOptions. */
  readonly stdin?: boolean
  readonly container?: string
}

interface AdmissionRequest {
  readonly uid: string
  readonly operation: 'CREATE' | 'UPDATE' | 'DELETE' | 'CONNECT'
  readonly name?: string
  readonly object: Reviewed | null
  readonly oldObject: Reviewed | null
}

interface AdmissionResult {
  readonly allowed: boolean
  readonly status?: { readonly message?: string; readonly reason?: string; readonly code?: number; readonly status?: string }
  readonly patch?: readonly object[]
}

const allow: AdmissionResult = { allowed: true }
const deny = (message: string): AdmissionResult => ({ allowed: false, status: { message } })
const add = (path: string, value: unknown): AdmissionResult => ({ allowed: true, patch: [{ op: 'add', path, value }] })

/** Denies objects whose data has the marker `webhook-disallow`, and the deletion of those with `webhook-nondeletable`. */
const byData =
  (unwanted: string, kept: string) =>
  ({ operation, object, oldObject }: AdmissionRequest): AdmissionResult => {
    const mark = (operation === 'DELETE' ? oldObject : object)?.data?.['webhook-e2e-test']
    const refuse = (reason: string): AdmissionResult => ({ allowed: false, status: { reason } })
    if (mark === 'webhook-disallow' && operation !== 'DELETE') return refuse(unwanted)
    return mark === 'webhook-nondeletable' && operation === 'DELETE' ? refuse(kept) : allow
  }

/** Adds the next mutation stage to the data. After two calls, both stages are present. */
function inStages({ object }: AdmissionRequest): AdmissionResult {
  if (object?.data?.['mutation-stage-1'] === 'yes') return add('/data/mutation-stage-2', 'yes')
  return object?.data?.['mutation-start'] === 'yes' ? add('/data/mutation-stage-1', 'yes') : allow
}

async function pods({ object }: AdmissionRequest): Promise<AdmissionResult> {
  const mark = object?.metadata?.labels?.['webhook-e2e-test']
  if (mark === 'wait-forever') await new Promise(() => {})
  const reasons = [
    ...(mark === 'webhook-disallow' ? ['the pod contains unwanted label;'] : []),
    ...(object?.spec?.containers ?? [])
      .filter(({ name }) => name.includes('webhook-disallow'))
      .map(() => 'the pod contains unwanted container name;'),
  ]
  return reasons.length ? deny(reasons.join(' ')) : allow
}

function addLabel({ object }: AdmissionRequest): AdmissionResult {
  const labels = object?.metadata?.labels ?? {}
  if (!Object.keys(labels).length) return add('/metadata/labels', { 'added-label': 'yes' })
  return labels['added-label'] === 'yes' ? allow : add('/metadata/labels/added-label', 'yes')
}

const configMapOf = byData(
  'the configmap contains unwanted key and value',
  'the configmap cannot be deleted because it contains unwanted key and value',
)
const customResourceOf = byData(
  'the custom resource contains unwanted data',
  'the custom resource cannot be deleted because it contains unwanted key and value',
)

/** Serves the webhooks, each at its path. */
export function webhook(flags: Flags): void {
  const sidecar = flags.text('sidecar-image')
  const has = (containers: readonly Container[] | undefined, name: string) => containers?.some((each) => each.name === name)
  const webhooks: Readonly<Record<string, (request: AdmissionRequest) => AdmissionResult | Promise<AdmissionResult>>> = {
    '/always-allow-delay-5s': async () => {
      await new Promise((resolve) => setTimeout(resolve, 5000))
      return { allowed: true, status: { message: 'this webhook allows all requests' } }
    },
    '/always-deny': () => deny('this webhook denies all requests'),
    '/add-label': addLabel,
    '/pods': pods,
    '/pods/attach': ({ name, object }) =>
      name === 'to-be-attached-pod' && object?.stdin && object.container === 'container1'
        ? deny("attaching to pod 'to-be-attached-pod' is not allowed")
        : allow,
    '/mutating-pods': ({ object }) =>
      object?.metadata?.name === 'webhook-to-be-mutated' && !has(object.spec?.initContainers, 'webhook-added-init-container')
        ? add('/spec/initContainers', [{ image: 'webhook-added-image', name: 'webhook-added-init-container', resources: {} }])
        : allow,
    '/mutating-pods-sidecar': ({ object }) => {
      if (!sidecar)
        return { allowed: false, status: { status: 'Failure', message: 'No image specified by the sidecar-image parameter', code: 500 } }
      if (has(object?.spec?.containers, 'webhook-added-sidecar')) return allow
      return add('/spec/containers/-', { image: sidecar, name: 'webhook-added-sidecar', resources: {} })
    },
    '/configmaps': configMapOf,
    '/mutating-configmaps': inStages,
    '/custom-resource': customResourceOf,
    '/mutating-custom-resource': inStages,
    '/crd': ({ object }) =>
      object?.metadata?.labels?.['webhook-e2e-test'] === 'webhook-disallow' ? deny('the crd contains unwanted label') : allow,
  }
  serveHttp(flags.number('port', 443), certificateOf(flags), async (request, response) => {
    const { pathname } = urlOf(request)
    if (pathname === '/readyz') return reply(response, 200, 'ok')
    const review = webhooks[pathname]
    if (!review) return notFound(response)
    const { apiVersion, kind, request: admissionRequest } = JSON.parse(await readText(request)) as AdmissionReview
    log('%s: %s %s', pathname, admissionRequest.operation, admissionRequest.name ?? '')
    const { patch, ...result } = await review(admissionRequest)
    const patched = patch ? { patchType: 'JSONPatch', patch: Buffer.from(JSON.stringify(patch)).toString('base64') } : {}
    reply(
      response,
      200,
      JSON.stringify({ apiVersion, kind, response: { uid: admissionRequest.uid, ...result, ...patched } }),
      'application/json',
    )
  })
}

interface AdmissionReview {
  readonly apiVersion: string
  readonly kind: 'AdmissionReview'
  readonly request: AdmissionRequest
}
