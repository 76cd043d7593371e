/** The HTTP forms of a generated request. All forms of one request mean the same, so the rules do not know which was sent. */
import { encodeProtobuf } from '../../../../../kubernetes/api/codec/protobuf.js'
import { toYaml } from '../../../../../kubernetes/api/codec/yaml-text.js'
import { formatLeaseTerm, leaseTermHeader } from '../../../../../kubernetes/api/meta/lease-term.js'
import { apiVersionOf } from '../../../../../kubernetes/api/meta/object.js'
import { pathOf } from '../../../../../kubernetes/client/resources.js'
import type { ApiRequest } from '../../../../../kubernetes/client/transport.js'
import { schemaOf } from '../generated/edits.js'
import { type Draft, flaws } from './flaws.js'
import { type Fields, leader, nameOf, pathsOf, type Request, resourceOf, type Setting } from './request.js'

type Tree = Record<string, unknown>

function withValue(root: Tree, [name = '', ...rest]: readonly string[], value: unknown): Tree {
  return { ...root, [name]: rest.length > 0 ? withValue((root[name] ?? {}) as Tree, rest, value) : value }
}

const textsOf = (values: object): Record<string, string> =>
  Object.fromEntries(Object.entries(values).flatMap(([name, value]) => (value === undefined ? [] : [[name, String(value)]])))

function draftOf(setting: Setting, request: Request): Draft {
  const { verb, fields, uid, resourceVersion, gracePeriodSeconds, policy, form } = request
  const resource = resourceOf(setting, request.subject, request.version)
  const name = nameOf(setting, request)
  const namespace = resource.namespaced ? (request.isAstray ? 'absent' : setting.namespace) : undefined
  const type = { apiVersion: apiVersionOf(resource), kind: resource.kind }
  const metadata = { name, namespace, uid, resourceVersion }
  const given = Object.entries(pathsOf(type)).flatMap(([field, path]) => {
    const value = fields[field as keyof Fields]
    return value === undefined ? [] : [{ path, value }]
  })
  const withFields = (root: Tree): Tree => given.reduce((tree, { path, value }) => withValue(tree, path, value), root)
  const object = withFields({ ...type, metadata, spec: request.spec })
  const patch = withFields({ metadata: { resourceVersion }, spec: request.spec })
  // An empty list would leave the finalizers of a strategic patch as they are.
  const mergePatch = fields.finalizers?.length === 0 ? withValue(patch, ['metadata', 'finalizers'], null) : patch
  const dryRun = request.dryRun ? ['All'] : undefined
  const deletion = { gracePeriodSeconds, [typeof policy === 'boolean' ? 'orphanDependents' : 'propagationPolicy']: policy }
  const deleteOptions = { ...deletion, preconditions: { uid, resourceVersion }, dryRun }
  const one = pathOf(resource, namespace, name)
  const all = pathOf(resource, namespace)
  const send = (method: string, path: string, body: object, format = form === 'yaml' ? 'yaml' : 'json', query: object = {}): Draft => ({
    method,
    path,
    query: textsOf({ dryRun, ...query }),
    format,
    body,
  })
  const whole = form === 'protobuf' ? 'vnd.kubernetes.protobuf' : undefined
  switch (verb) {
    case 'get':
      return send('GET', one, {}, undefined, { resourceVersion })
    case 'create':
      return send('POST', all, object, whole)
    case 'update':
      return send('PUT', resource.namespaced ? one : `${one}/finalize`, object, whole)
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
    case 'apply': {
      const { manager: fieldManager, force, fieldValidation } = request
      return send('PATCH', one, object, 'apply-patch+yaml', { fieldManager, force, fieldValidation })
    }
    case 'status': {
      const conditions = [{ type: 'Ready', status: fields.phase === 'Running' && !request.isUnready ? 'True' : 'False' }]
      const body = request.subject === 'Pod' ? withValue(patch, ['status', 'conditions'], conditions) : patch
      return send('PATCH', `${one}/status`, body, 'merge-patch+json')
    }
    case 'delete':
    case 'deletecollection': {
      const query = { ...(form === 'url' && deletion), labelSelector: fields.app && `app=${fields.app}` }
      return send('DELETE', verb === 'delete' ? one : all, deleteOptions, undefined, query)
    }
    case 'bind': {
      const path = form === 'url' ? `/api/v1/namespaces/${namespace}/bindings` : `${one}/binding`
      return send('POST', path, { ...object, kind: 'Binding', target: { kind: 'Node', name: request.node } })
    }
    case 'evict': {
      const options = form === 'url' ? { ...deleteOptions, dryRun: undefined } : deleteOptions
      const eviction = { apiVersion: 'policy/v1', kind: 'Eviction', metadata: { name, namespace }, deleteOptions: options }
      return send('POST', `${one}/eviction`, eviction, undefined, form === 'yaml' ? { dryRun: undefined } : {})
    }
  }
}

function bodyOf(setting: Setting, { subject, form, repeatsKey }: Request, { body, isCut }: Draft): Uint8Array {
  const json = JSON.stringify(body)
  const { apiVersion = '', kind = '' } = body as { apiVersion?: string; kind?: string }
  if (form === 'protobuf') return encodeProtobuf(JSON.parse(json), schemaOf(resourceOf(setting, subject)), { apiVersion, kind })
  const text = form === 'yaml' ? toYaml(body) : json
  const repeated = form === 'yaml' ? `${text}kind: ${kind}\n` : `${text.slice(0, -1)},"kind":"${kind}"}`
  return new TextEncoder().encode(isCut ? json.slice(0, -1) : repeatsKey ? repeated : text)
}

export function encode(setting: Setting, request: Request): ApiRequest {
  const wellFormed = draftOf(setting, request)
  const draft = { ...wellFormed, ...(request.flaw && flaws[request.flaw].spoil(wellFormed)) }
  const { method, format } = draft
  const path = `${draft.path}?${new URLSearchParams(draft.query)}`
  if (method === 'GET' || (method === 'DELETE' && request.form === 'url')) return { method, path }
  const fence = request.term && { [leaseTermHeader]: formatLeaseTerm({ namespace: setting.namespace, name: leader, ...request.term }) }
  return { method, path, headers: { 'content-type': `application/${format}`, ...fence }, body: bodyOf(setting, request, draft) }
}
