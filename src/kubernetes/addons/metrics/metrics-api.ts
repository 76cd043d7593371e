/** NodeMetrics and PodMetrics (k8s.io/metrics v1 and v1beta1), as objects, lists and tables. */
import { formatDuration } from '../../api/meta/duration.js'
import { Quantity } from '../../api/meta/quantity.js'
import { notFound } from '../../api/meta/status.js'
import { formatTime } from '../../api/meta/time.js'
import type { Pod } from '../../api/types/core-v1.js'
import type { AddonApiRequest } from '../../apiserver/aggregation/protocol.js'
import type { Client } from '../../client/client.js'
import { type ApiObject, keyOf, nodes, pods, type ResourceType } from '../../client/resources.js'
import { group } from './definition.js'
import { containerKey, nodeKey, type Usage } from './samples.js'
import type { Scraper } from './scraper.js'

interface Measured {
  readonly object: ApiObject
  readonly total: Usage
  readonly containers?: readonly (Usage & { readonly name: string })[]
}

/** The response body. Throws ApiError. */
export async function readMetrics(client: Client, scraper: Scraper, request: AddonApiRequest): Promise<object> {
  const { resource, namespace, name, labelSelector, fieldSelector } = request
  const apiVersion = `${group}/${request.version}`
  const select = async <T extends ApiObject>(type: ResourceType<T>): Promise<T[]> =>
    name ? [await client.get(type, name, { namespace })] : (await client.list(type, { namespace, labelSelector, fieldSelector })).items
  const kind = resource === 'nodes' ? 'NodeMetrics' : 'PodMetrics'
  const pending =
    resource === 'nodes'
      ? (await select(nodes)).map((node) => measureNode(scraper, node))
      : (await select(pods)).map((pod) => measurePod(scraper, pod))
  const measured = (await Promise.all(pending)).filter((one) => one !== undefined)
  if (name && measured.length === 0) throw notFound({ group, resource: kind.toLowerCase() }, keyOf({ metadata: { namespace, name } }))
  if (request.asTable) return tableOf(measured)
  const items = measured.map(itemOf)
  return name ? { kind, apiVersion, ...items[0] } : { kind: `${kind}List`, apiVersion, metadata: {}, items }
}

async function measureNode(scraper: Scraper, node: ApiObject): Promise<Measured | undefined> {
  const total = (await scraper.usageOn(node.metadata.name, [nodeKey])).get(nodeKey)
  return total && { object: node, total }
}

/** A pod is left out unless all its running containers have a value: a partial sum would mislead an autoscaler. */
async function measurePod(scraper: Scraper, pod: Pod): Promise<Measured | undefined> {
  const { metadata, spec, status } = pod
  if (status?.phase !== 'Running' || !spec?.nodeName) return undefined
  const running = [...(status.initContainerStatuses ?? []), ...(status.containerStatuses ?? [])].filter(({ state }) => state?.running)
  const keyFor = ({ name }: { readonly name: string }): string => containerKey(metadata.namespace, metadata.name, name)
  const usages = await scraper.usageOn(spec.nodeName, running.map(keyFor))
  const containers = running.flatMap((container) => {
    const usage = usages.get(keyFor(container))
    return usage ? [{ ...usage, name: container.name }] : []
  })
  const [first] = containers
  if (!first || containers.length < running.length) return undefined
  const sum = (field: 'cores' | 'memoryBytes'): number => containers.reduce((total, one) => total + one[field], 0)
  return { object: pod, total: { ...first, cores: sum('cores'), memoryBytes: sum('memoryBytes') }, containers }
}

/** CPU is rounded to microcores, because clients round up and would show a floating-point error as one more millicore. */
function quantities({ cores, memoryBytes }: Usage): { cpu: string; memory: string } {
  const nanocores = BigInt(Math.round(cores * 1e6)) * 1000n
  return { cpu: Quantity.parse(`${nanocores}n`).toString(), memory: Quantity.of(Math.round(memoryBytes), 'BinarySI').toString() }
}

function metadataOf({ object, total }: Measured): object {
  const { name, namespace, labels } = object.metadata
  return { name, namespace, creationTimestamp: formatTime(total.at), labels }
}

function itemOf(measured: Measured): object {
  const { total, containers } = measured
  return {
    metadata: metadataOf(measured),
    timestamp: formatTime(total.at),
    window: formatDuration(total.windowMs),
    ...(containers ? { containers: containers.map((one) => ({ name: one.name, usage: quantities(one) })) } : { usage: quantities(total) }),
  }
}

function tableOf(measured: readonly Measured[]): object {
  const formats = { Name: 'name', cpu: 'quantity', memory: 'quantity', Window: 'duration' }
  return {
    kind: 'Table',
    apiVersion: 'meta.k8s.io/v1',
    metadata: {},
    columnDefinitions: Object.entries(formats).map(([name, format]) => ({ name, type: 'string', format, description: '', priority: 0 })),
    rows: measured.map((one) => ({
      cells: [one.object.metadata.name, ...Object.values(quantities(one.total)), formatDuration(one.total.windowMs)],
      object: { kind: 'PartialObjectMetadata', apiVersion: 'meta.k8s.io/v1', metadata: metadataOf(one) },
    })),
  }
}
