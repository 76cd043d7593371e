/** Reads what a server publishes about itself, as named items that another server's can be compared with. */
import type { Loose } from '../kubernetes/apiserver/golden/replay.js'
import type { Send } from './servers.js'

export type Items = Map<string, unknown>

const get = async (send: Send, path: string, accept = 'application/json'): Promise<Loose> => {
  const { status, body, text } = await send('GET', path, undefined, { accept })
  if (status !== 200) throw new Error(`GET ${path}: ${status} ${text}`)
  return body
}

const aggregated = 'application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList'

export async function discovery(send: Send): Promise<Items> {
  const { major, minor, emulationMinor, minCompatibilityMinor } = await get(send, '/version')
  const { groups } = await get(send, '/apis')
  const items: Items = new Map([
    ['/version', { major, minor, emulationMinor, minCompatibilityMinor }],
    ['/apis', groups],
  ])
  for (const path of ['/api/v1', ...groups.flatMap(({ versions }) => versions.map(({ groupVersion }) => `/apis/${groupVersion}`))])
    for (const resource of (await get(send, path)).resources) items.set(`${path}/${resource.name}`, resource)
  for (const path of ['/api', '/apis'])
    for (const group of (await get(send, path, aggregated)).items) items.set(`aggregated ${group.metadata.name ?? 'core'}`, group.versions)
  return items
}

/** Troupe's descriptions come from a client library of another release, so they and the allOf that holds one are not compared. */
function withoutDescriptions(value: Loose): Loose {
  if (Array.isArray(value)) return value.map(withoutDescriptions)
  if (typeof value !== 'object' || value === null) return value
  const entries = Object.entries(value).filter(([key, member]) => key !== 'description' || typeof member !== 'string')
  if (entries.length === 1 && value.allOf?.length === 1) return withoutDescriptions(value.allOf[0])
  return Object.fromEntries(entries.map(([key, member]) => [key, withoutDescriptions(member)]))
}

/** Upstream's v2 document shares parameters by reference, under names that are hashes of their text. */
const withParameters = (value: Loose, shared: Loose): Loose =>
  JSON.parse(JSON.stringify(value), (_, member) => shared?.[member?.$ref?.replace('#/parameters/', '')] ?? member)

export async function openApi(send: Send): Promise<Items> {
  const items: Items = new Map()
  const add = (prefix: string, members: Loose): void => {
    for (const [name, member] of Object.entries(members ?? {})) items.set(`${prefix} ${name}`, withoutDescriptions(member))
  }
  const v2 = await get(send, '/openapi/v2')
  add('v2', { info: v2.info, ...v2.definitions, ...withParameters(v2.paths, v2.parameters) })
  for (const name of Object.keys((await get(send, '/openapi/v3')).paths)) {
    const { paths, components } = await get(send, `/openapi/v3/${name}`)
    add(`v3 ${name}`, { ...paths, ...components?.schemas })
  }
  return items
}

/** Leaves out the roles and bindings that Troupe's own components need, whose names start with troupe:. */
export async function rbac(send: Send): Promise<Items> {
  const items: Items = new Map()
  for (const resource of ['clusterroles', 'clusterrolebindings', 'roles', 'rolebindings'])
    for (const { metadata, ...rest } of (await get(send, `/apis/rbac.authorization.k8s.io/v1/${resource}`)).items) {
      const { namespace = '', name, labels, annotations } = metadata
      if (!name.startsWith('troupe:')) items.set(`${resource} ${namespace}/${name}`, { labels, annotations, ...rest })
    }
  return items
}
