/**
 * The OpenAPI operations of a group-version: paths, methods, parameters, bodies and responses. They are derived from the registry's kinds,
 * as apiserver's installer derives them from its storage objects. v2.ts and v3.ts render them.
 */
import { minorOf } from '../../../base/kubernetes-version.js'
import type { Kind, Subresource } from '../kind.js'
import { apiVersionOf, type GroupVersionKind } from '../meta/object.js'
import type { Registry } from '../registry.js'
import { listNameOf } from './custom.js'
import {
  connectParameters,
  deleteParameters,
  force,
  listParameters,
  logParameters,
  type Parameter,
  pathParameter,
  pretty,
  watchListParameters,
  writeParameters,
} from './parameters.js'

type Method = 'get' | 'put' | 'post' | 'delete' | 'options' | 'head' | 'patch'

export interface Operation {
  readonly path: string
  readonly method: Method
  readonly id: string
  readonly description: string
  readonly tag: string
  readonly action?: string
  readonly gvk?: GroupVersionKind
  readonly parameters: readonly Parameter[]
  /** The request body, with the name of its definition. */
  readonly body?: { readonly definition: string; readonly required: boolean; readonly types: readonly string[] }
  /** The media types of the response. */
  readonly produces: readonly string[]
  /** The success responses. `definition` is undefined for a plain string. */
  readonly responses: readonly { readonly code: '200' | '201' | '202'; readonly definition?: string }[]
}

const meta = 'io.k8s.apimachinery.pkg.apis.meta.v1'
const json = ['application/json', 'application/yaml', 'application/vnd.kubernetes.protobuf'] as const
const streams = [...json, 'application/json;stream=watch', 'application/vnd.kubernetes.protobuf;stream=watch'] as const
const jsonOnly = ['application/json', 'application/yaml'] as const
const jsonStreams = [...jsonOnly, 'application/json;stream=watch'] as const
const patches = [
  'application/json-patch+json',
  'application/merge-patch+json',
  'application/strategic-merge-patch+json',
  'application/apply-patch+yaml',
] as const
const connectMethods: readonly Method[] = ['delete', 'get', 'head', 'options', 'patch', 'post', 'put']

/** Kinds whose DELETE returns the object instead of a Status (upstream's DeleteReturnsDeletedObject). */
const deletedIsReturned: ReadonlySet<string> = new Set([
  ...['PersistentVolume', 'PersistentVolumeClaim', 'Pod', 'PodTemplate', 'ResourceQuota', 'Service', 'ServiceAccount'].map(
    (kind) => `/${kind}`,
  ),
  ...['DeviceClass', 'DeviceTaintRule', 'ResourceClaim', 'ResourceClaimTemplate', 'ResourcePoolStatusRequest', 'ResourceSlice'].map(
    (kind) => `resource.k8s.io/${kind}`,
  ),
  ...['CSIDriver', 'CSINode', 'StorageClass', 'VolumeAttachment', 'VolumeAttributesClass'].map((kind) => `storage.k8s.io/${kind}`),
])

const capitalized = (text: string): string => text.charAt(0).toUpperCase() + text.slice(1)

/** 'RbacAuthorization' for rbac.authorization.k8s.io, 'Core' for the core group. */
function groupWord(group: string): string {
  return group === ''
    ? 'Core'
    : group
        .replace(/\.k8s\.io$/, '')
        .split('.')
        .map(capitalized)
        .join('')
}

/** Returns the operation tag of a group-version, such as 'rbacAuthorization_v1', or of the group if there is no version. */
function tagOf(group: string, version?: string): string {
  const word = groupWord(group)
  return `${word.charAt(0).toLowerCase()}${word.slice(1)}${version === undefined ? '' : `_${version}`}`
}

/** The names and paths that the operations of one kind share. */
interface KindContext {
  readonly kind: Kind
  readonly root: string
  readonly word: string
  readonly tag: string
  readonly scope: 'Namespaced' | ''
  readonly collection: string
  readonly builtin: boolean
}

/** Returns all operations of a group-version, including the GET of its discovery document. */
export function operationsOf(registry: Registry, group: string, version: string): Operation[] {
  const root = group === '' ? `/api/${version}` : `/apis/${group}/${version}`
  const word = `${groupWord(group)}${capitalized(version)}`
  const tag = tagOf(group, version)
  const first: Operation = {
    path: `${root}/`,
    method: 'get',
    id: `get${word}APIResources`,
    description: 'get available resources',
    tag,
    parameters: [],
    produces: json,
    responses: [{ code: '200', definition: `${meta}.APIResourceList` }],
  }
  const kinds = registry.kindsOf(group, version)
  // For custom resources, upstream publishes neither the discovery operation nor the deprecated watch paths.
  const all = kinds.some(({ versions }) => versions === undefined) ? [first] : []
  for (const kind of kinds) {
    const collection = kind.namespaced ? `${root}/namespaces/{namespace}/${kind.plural}` : `${root}/${kind.plural}`
    const context: KindContext = {
      kind,
      root,
      word,
      tag,
      scope: kind.namespaced ? 'Namespaced' : '',
      collection,
      builtin: registry.schemas.find(kind.schema.name) !== undefined,
    }
    all.push(...collectionOperations(context), ...objectOperations(context), ...(kind.versions ? [] : watchOperations(context)))
    for (const subresource of kind.subresources) all.push(...subresourceOperations(context, subresource, registry))
  }
  if (minorOf(registry.kubernetesVersion) >= 36) return all
  return all.map((operation) => ({ ...operation, parameters: operation.parameters.filter(({ name }) => name !== 'shardSelector') }))
}

const namespaceOf = ({ kind }: KindContext): Parameter[] =>
  kind.namespaced ? [pathParameter('namespace', 'object name and auth scope, such as for teams and projects')] : []
const nameOf = (kind: string): Parameter => pathParameter('name', `name of the ${kind}`)
const definitionOf = (context: KindContext): string => context.kind.schema.name
const typesOf = (context: KindContext): readonly string[] => (context.builtin ? json : jsonOnly)
const streamsOf = (context: KindContext): readonly string[] => (context.builtin ? streams : jsonStreams)
const patchesOf = (context: KindContext): readonly string[] =>
  context.builtin ? patches : patches.filter((type) => !type.includes('strategic'))

function common({ kind, tag }: KindContext, action: string): { tag: string; action: string; gvk: GroupVersionKind } {
  return { tag, action, gvk: { group: kind.group, version: kind.version, kind: kind.kind } }
}

const deleteBody = { definition: `${meta}.DeleteOptions`, required: false, types: ['*/*'] }

function collectionOperations(context: KindContext): Operation[] {
  const { kind, word, scope, collection, root } = context
  const verbs = new Set(kind.verbs)
  const all: Operation[] = []
  const parameters = [...namespaceOf(context), pretty]
  const list = {
    ...common(context, 'list'),
    method: 'get',
    description: `list ${verbs.has('watch') ? 'or watch ' : ''}objects of kind ${kind.kind}`,
    produces: streamsOf(context),
    responses: [{ code: '200', definition: kind.versions ? listNameOf(kind) : `${definitionOf(context)}List` }],
  } as const
  if (verbs.has('list'))
    all.push({ ...list, path: collection, id: `list${word}${scope}${kind.kind}`, parameters: [...parameters, ...listParameters] })
  if (verbs.has('list') && kind.namespaced)
    all.push({
      ...list,
      path: `${root}/${kind.plural}`,
      id: `list${word}${kind.kind}ForAllNamespaces`,
      parameters: [pretty, ...listParameters],
    })
  if (verbs.has('create'))
    all.push(
      createOperation(
        context,
        collection,
        `create${word}${scope}${kind.kind}`,
        `create ${article(kind.kind)}`,
        definitionOf(context),
        parameters,
      ),
    )
  if (verbs.has('deletecollection'))
    all.push({
      ...common(context, 'deletecollection'),
      path: collection,
      method: 'delete',
      id: `delete${word}Collection${scope}${kind.kind}`,
      description: `delete collection of ${kind.kind}`,
      parameters: [
        ...parameters,
        ...deleteParameters,
        ...listParameters.filter(({ name }) => name !== 'watch' && name !== 'allowWatchBookmarks'),
      ],
      body: deleteBody,
      produces: typesOf(context),
      responses: [{ code: '200', definition: `${meta}.Status` }],
    })
  return all
}

const article = (kind: string): string => `${/^[AEIOU]/.test(kind) ? 'an' : 'a'} ${kind}`

function createOperation(
  context: KindContext,
  path: string,
  id: string,
  description: string,
  definition: string,
  parameters: readonly Parameter[],
): Operation {
  return {
    ...common(context, 'post'),
    path,
    method: 'post',
    id,
    description,
    parameters: [...parameters, ...writeParameters],
    body: { definition, required: true, types: ['*/*'] },
    produces: typesOf(context),
    responses: (['200', '201', '202'] as const).map((code) => ({ code, definition })),
  }
}

function objectOperations(context: KindContext): Operation[] {
  const { kind, word, scope, collection } = context
  const names = { path: `${collection}/{name}`, id: `${word}${scope}${kind.kind}`, of: '' }
  const all = readAndWrite(context, names, kind.verbs, definitionOf(context))
  if (!kind.verbs.includes('delete')) return all
  const definition = deletedIsReturned.has(`${kind.group}/${kind.kind}`) ? definitionOf(context) : `${meta}.Status`
  all.push({
    ...common(context, 'delete'),
    path: names.path,
    method: 'delete',
    id: `delete${names.id}`,
    description: `delete ${article(kind.kind)}`,
    parameters: [...namespaceOf(context), nameOf(kind.kind), pretty, ...deleteParameters],
    body: deleteBody,
    produces: typesOf(context),
    responses: [
      { code: '200', definition },
      { code: '202', definition },
    ],
  })
  return all
}

/** Returns GET, PUT and PATCH for an object or a subresource. `of` is a prefix for descriptions, such as 'status of '. */
function readAndWrite(
  context: KindContext,
  { path, id, of }: { path: string; id: string; of: string },
  verbs: readonly string[],
  definition: string,
  gvk?: GroupVersionKind,
): Operation[] {
  const kind = context.kind.kind
  const parameters = [...namespaceOf(context), nameOf(gvk?.kind ?? kind), pretty]
  const shared = (action: string): ReturnType<typeof common> => ({ ...common(context, action), ...(gvk ? { gvk } : {}) })
  const all: Operation[] = []
  const base = { path, produces: typesOf(context) }
  if (verbs.includes('get'))
    all.push({
      ...base,
      ...shared('get'),
      method: 'get',
      id: `read${id}`,
      description: `read ${of}the specified ${kind}`,
      parameters,
      responses: [{ code: '200', definition }],
    })
  const responses = [
    { code: '200', definition },
    { code: '201', definition },
  ] as const
  if (verbs.includes('update'))
    all.push({
      ...base,
      ...shared('put'),
      method: 'put',
      id: `replace${id}`,
      description: `replace ${of}the specified ${kind}`,
      parameters: [...parameters, ...writeParameters],
      body: { definition, required: true, types: ['*/*'] },
      responses,
    })
  if (verbs.includes('patch')) {
    all.push({
      ...base,
      ...shared('patch'),
      method: 'patch',
      id: `patch${id}`,
      description: `partially update ${of}the specified ${kind}`,
      parameters: [...parameters, ...writeParameters, force],
      body: { definition: `${meta}.Patch`, required: true, types: patchesOf(context) },
      responses,
    })
  }
  return all
}

function watchOperations(context: KindContext): Operation[] {
  const { kind, root, word, scope } = context
  if (!kind.verbs.includes('watch')) return []
  const shared = { method: 'get', produces: streamsOf(context), responses: [{ code: '200', definition: `${meta}.WatchEvent` }] } as const
  const list = {
    ...shared,
    ...common(context, 'watchlist'),
    description: `watch individual changes to a list of ${kind.kind}. deprecated: use the 'watch' parameter with a list operation instead.`,
  }
  const one = `watch changes to an object of kind ${kind.kind}. deprecated: use the 'watch' parameter with a list operation instead, filtered to a single item with the 'fieldSelector' parameter.`
  const within = kind.namespaced ? `${root}/watch/namespaces/{namespace}/${kind.plural}` : `${root}/watch/${kind.plural}`
  const all: Operation[] = [
    { ...list, path: within, id: `watch${word}${scope}${kind.kind}List`, parameters: [...namespaceOf(context), ...watchListParameters] },
    {
      ...shared,
      ...common(context, 'watch'),
      path: `${within}/{name}`,
      id: `watch${word}${scope}${kind.kind}`,
      description: one,
      parameters: [...namespaceOf(context), nameOf(kind.kind), ...watchListParameters],
    },
  ]
  if (kind.namespaced)
    all.push({
      ...list,
      path: `${root}/watch/${kind.plural}`,
      id: `watch${word}${kind.kind}ListForAllNamespaces`,
      parameters: watchListParameters,
    })
  return all
}

function subresourceOperations(context: KindContext, subresource: Subresource, registry: Registry): Operation[] {
  const { kind, word, scope, collection } = context
  const gvk = { group: subresource.group ?? kind.group, version: subresource.version ?? kind.version, kind: subresource.kind }
  const id = `${word}${scope}${kind.kind}${capitalized(subresource.name)}`
  const path = `${collection}/{name}/${subresource.name}`
  if (subresource.name === 'log') return [logOperation(context, path, id)]
  const options = connectParameters[subresource.kind]
  if (options) return connectOperations(context, subresource, gvk, path, options)
  const definition = registry.schemaOf(gvk)?.name ?? `${meta}.Status`
  if (subresource.verbs.includes('create')) {
    const created = createOperation(context, path, `create${id}`, `create ${subresource.name} of ${article(kind.kind)}`, definition, [
      ...namespaceOf(context),
      nameOf(gvk.kind),
      pretty,
    ])
    return [{ ...created, gvk }]
  }
  return readAndWrite(context, { path, id, of: `${subresource.name} of ` }, subresource.verbs, definition, gvk)
}

function logOperation(context: KindContext, path: string, id: string): Operation {
  const parameters = [...namespaceOf(context), nameOf(context.kind.kind), pretty, ...logParameters]
  return {
    ...common(context, 'get'),
    path,
    method: 'get',
    id: `read${id}`,
    description: `read log of the specified ${context.kind.kind}`,
    parameters,
    produces: ['text/plain', ...json],
    responses: [{ code: '200' }],
  }
}

function connectOperations(
  context: KindContext,
  { name, kind: options }: Subresource,
  gvk: GroupVersionKind,
  path: string,
  query: readonly Parameter[],
): Operation[] {
  const proxied = name === 'proxy'
  const methods = proxied ? connectMethods : (['get', 'post'] as const)
  const paths = proxied ? [path, `${path}/{path}`] : [path]
  const kind = context.kind.kind
  return paths.flatMap((at) =>
    methods.map((method) => ({
      ...common(context, 'connect'),
      gvk,
      path: at,
      method,
      id: `connect${context.word}${capitalized(method)}${context.scope}${kind}${capitalized(name)}${at.endsWith('{path}') ? 'WithPath' : ''}`,
      description: `connect ${method.toUpperCase()} requests to ${name} of ${kind}`,
      parameters: [
        ...namespaceOf(context),
        nameOf(options),
        ...(at.endsWith('{path}') ? [pathParameter('path', 'path to the resource')] : []),
        ...query,
      ],
      produces: ['*/*'],
      responses: [{ code: '200' as const }],
    })),
  )
}

/** Returns the GET operation of a root path: /api/, /apis/, /apis/<group>/ or /version/. */
function rootOperation(path: string, id: string, description: string, tag: string, definition: string): Operation {
  const produces = path === '/version/' ? ['application/json'] : json.slice(0, 3)
  return { path, method: 'get', id, description, tag, parameters: [], produces, responses: [{ code: '200', definition }] }
}

/** Returns the GET operation of a group's root, which is /api/ for the core group. */
export function groupOperation(group: string): Operation {
  if (group === '') return rootOperation('/api/', 'getCoreAPIVersions', 'get available API versions', 'core', `${meta}.APIVersions`)
  return rootOperation(`/apis/${group}/`, `get${groupWord(group)}APIGroup`, 'get information of a group', tagOf(group), `${meta}.APIGroup`)
}

const openid = { method: 'get', parameters: [], responses: [{ code: '200' }] } as const

/** The operations outside any group: /apis/, /version/ and service account issuer discovery. */
export const plainOperations: readonly Operation[] = [
  {
    ...openid,
    path: '/.well-known/openid-configuration/',
    id: 'getServiceAccountIssuerOpenIDConfiguration',
    description: 'get service account issuer OpenID configuration, also known as the OIDC discovery doc',
    tag: 'WellKnown',
    produces: ['application/json'],
  },
  {
    ...openid,
    path: '/openid/v1/jwks/',
    id: 'getServiceAccountIssuerOpenIDKeyset',
    description: 'get service account issuer OpenID JSON Web Key Set (contains public token verification keys)',
    tag: 'openid',
    produces: ['application/jwk-set+json'],
  },
  rootOperation('/apis/', 'getAPIVersions', 'get available API versions', 'apis', `${meta}.APIGroupList`),
  rootOperation(
    '/version/',
    'getCodeVersion',
    'get the version information for this server',
    'version',
    'io.k8s.apimachinery.pkg.version.Info',
  ),
]

/** Returns the name of a group-version's v3 document, such as 'api/v1' or 'apis/apps/v1'. */
export function documentName(group: string, version: string): string {
  return group === '' ? `api/${version}` : `apis/${apiVersionOf({ group, version })}`
}
