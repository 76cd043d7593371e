/** A generated request to the API as data, and its HTTP form. All kinds have the same few fields, so the same rules apply to them. */
import { isRecord } from '../../../../../base/records.js'
import { apiVersionOf, type KubeObject } from '../../../../../kubernetes/api/meta/object.js'
import * as api from '../../../../../kubernetes/client/resources.js'
import type { ApiRequest } from '../../../../../kubernetes/client/transport.js'

export type Subject = 'ConfigMap' | 'Pod' | 'Service' | 'Widget'
type Patch = 'merge' | 'strategic' | 'json' | 'apply' | 'status'
export type Verb = 'get' | 'create' | 'update' | Patch | 'delete' | 'deletecollection' | 'bind' | 'evict'

export interface Fields {
  /** A label. */
  readonly app?: string | undefined
  /** The payload, whose place depends on the kind and its version. */
  readonly value?: string | undefined
  readonly finalizers?: readonly string[] | undefined
  /** A field of the status. */
  readonly phase?: string | undefined
}

interface Preconditions {
  readonly uid?: string | undefined
  readonly resourceVersion?: string | undefined
}

export interface Request extends Preconditions {
  readonly verb: Verb
  readonly subject: Subject
  readonly version: string
  readonly name: string
  /** What a write sets. For a deletecollection, `app` is the selector. */
  readonly fields: Fields
  /** The spec of a Pod or a Service. */
  readonly spec?: object | undefined
  readonly dryRun?: boolean
  /** The label that a JSON patch tests for. */
  readonly tests?: string | undefined
  readonly manager?: string
  readonly force?: boolean
  readonly gracePeriodSeconds?: number | undefined
  readonly node?: string
  /** Whether it names a namespace that does not exist. */
  readonly isAstray?: boolean
}

/** What is the same for all requests of one client, which has a namespace and a custom resource to itself. */
export interface Setting {
  readonly index: number
  readonly namespace: string
  readonly hasAdmission: boolean
  readonly hasConversion: boolean
  readonly isDualStack: boolean
}

export const widgetVersions: readonly string[] = ['v1', 'v2', 'v3']
/** That of a built-in resource, from which only the group tells it apart. */
const plural = 'jobs'
/** Each group whose name starts with this has a conversion webhook, and its payload has another name in each version. */
const convertedPrefix = 'converted-'

export function resourceOf({ index, hasConversion }: Setting, subject: Subject, version = 'v1'): api.ResourceType {
  const group = `${hasConversion ? convertedPrefix : 'plain-'}${index}.example.com`
  const widgets = api.resourceType(`${group}/${version}`, plural, `Widget${index}`)
  return { ConfigMap: api.configMaps, Pod: api.pods, Service: api.services, Widget: widgets }[subject]
}

/** Returns the resource of a generated custom object, in one of its versions. */
export function widgetsOf({ apiVersion, kind }: KubeObject, version: string): api.ResourceType | undefined {
  return /^Widget\d/.test(kind) ? api.resourceType(apiVersion.replace(/v\d$/, version), plural, kind) : undefined
}

export const payloadOf = (apiVersion: string): string => (apiVersion.startsWith(convertedPrefix) ? `in${apiVersion.slice(-2)}` : 'value')

export function pathsOf({ apiVersion, kind }: Pick<KubeObject, 'apiVersion' | 'kind'>): Record<keyof Fields, readonly string[]> {
  const builtIn = kind === 'ConfigMap' ? ['data', 'value'] : ['metadata', 'annotations', 'value']
  const value = apiVersion === 'v1' ? builtIn : ['spec', payloadOf(apiVersion)]
  return { app: ['metadata', 'labels', 'app'], value, finalizers: ['metadata', 'finalizers'], phase: ['status', 'phase'] }
}

export const valueAt = (root: unknown, path: readonly string[]): unknown =>
  path.reduce((at, name) => (isRecord(at) ? at[name] : undefined), root)

export function fieldsOf(object: KubeObject): Fields {
  const entries = Object.entries(pathsOf(object)).map(([name, path]) => [name, valueAt(object, path)])
  return { ...Object.fromEntries(entries), finalizers: [...(object.metadata.finalizers ?? [])].sort() }
}

type Tree = Record<string, unknown>

function withValue(root: Tree, [name = '', ...rest]: readonly string[], value: unknown): Tree {
  return { ...root, [name]: rest.length > 0 ? withValue((root[name] ?? {}) as Tree, rest, value) : value }
}

export function encode(setting: Setting, request: Request): ApiRequest {
  const { verb, name, fields, uid, resourceVersion, gracePeriodSeconds } = request
  const resource = resourceOf(setting, request.subject, request.version)
  const namespace = request.isAstray ? 'absent' : setting.namespace
  const type = { apiVersion: apiVersionOf(resource), kind: resource.kind }
  const metadata = { name, namespace, uid, resourceVersion }
  const given = Object.entries(pathsOf(type)).flatMap(([field, path]) => {
    const value = fields[field as keyof Fields]
    return value === undefined ? [] : [{ path, value }]
  })
  const withFields = (root: Tree): Tree => given.reduce((tree, { path, value }) => withValue(tree, path, value), root)
  const object = withFields({ ...type, metadata, spec: request.spec })
  // An empty list would leave the finalizers of a strategic patch as they are.
  const patch = withFields({ metadata: { resourceVersion } })
  const mergePatch = fields.finalizers?.length === 0 ? withValue(patch, ['metadata', 'finalizers'], null) : patch
  const deleteOptions = { gracePeriodSeconds, preconditions: { uid, resourceVersion }, ...(request.dryRun && { dryRun: ['All'] }) }
  const one = api.pathOf(resource, namespace, name)
  const all = api.pathOf(resource, namespace)
  const query = new URLSearchParams(request.dryRun ? { dryRun: 'All' } : {})
  const send = (method: string, path: string, body: unknown, format = 'json'): ApiRequest => ({
    method,
    path: `${path}?${query}`,
    headers: { 'content-type': `application/${format}` },
    body: new TextEncoder().encode(JSON.stringify(body)),
  })
  switch (verb) {
    case 'get':
      return { method: 'GET', path: one }
    case 'create':
      return send('POST', all, object)
    case 'update':
      return send('PUT', one, object)
    case 'merge':
      return send('PATCH', one, mergePatch, 'merge-patch+json')
    case 'strategic':
      return send('PATCH', one, mergePatch, 'strategic-merge-patch+json')
    case 'json': {
      const tests = request.tests ? [{ op: 'test', path: '/metadata/labels/app', value: request.tests }] : []
      // The parent of a field may be missing, so the patch replaces the parent.
      const adds = given.map(({ path, value }) =>
        Array.isArray(value)
          ? { op: 'add', path: `/${path.join('/')}`, value }
          : { op: 'add', path: `/${path.slice(0, -1).join('/')}`, value: withValue({}, path.slice(-1), value) },
      )
      return send('PATCH', one, [...tests, ...adds], 'json-patch+json')
    }
    case 'apply':
      query.set('fieldManager', request.manager ?? '')
      query.set('force', String(request.force))
      return send('PATCH', one, object, 'apply-patch+yaml')
    case 'status': {
      const conditions = [{ type: 'Ready', status: fields.phase === 'Running' ? 'True' : 'False' }]
      const body = request.subject === 'Pod' ? withValue(patch, ['status', 'conditions'], conditions) : patch
      return send('PATCH', `${one}/status`, body, 'merge-patch+json')
    }
    case 'delete':
      return send('DELETE', one, deleteOptions)
    case 'deletecollection':
      if (fields.app) query.set('labelSelector', `app=${fields.app}`)
      return send('DELETE', all, deleteOptions)
    case 'bind':
      return send('POST', `${one}/binding`, { ...object, kind: 'Binding', target: { kind: 'Node', name: request.node } })
    case 'evict':
      return send('POST', `${one}/eviction`, { apiVersion: 'policy/v1', kind: 'Eviction', metadata: { name, namespace }, deleteOptions })
  }
}
