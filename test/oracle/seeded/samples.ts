/** The valid objects from which generated requests start, and what the servers need before they accept them. */

import { readFileSync } from 'node:fs'
import { parse } from 'yaml'
import type { KubernetesVersion } from '../../../src/base/kubernetes-version.js'
import type { Random } from '../../../src/base/random.js'
import { customKinds } from '../../../src/kubernetes/api/custom/kinds.js'
import type { Kind } from '../../../src/kubernetes/api/kind.js'
import { apiVersionOf } from '../../../src/kubernetes/api/meta/object.js'
import { builtinRegistry } from '../../../src/kubernetes/api/registry.js'
import type { Loose } from '../../kubernetes/apiserver/golden/replay.js'
import { until } from '../../support/cluster.js'
import type { Send } from '../servers.js'

export interface Sample {
  readonly title: string
  readonly kind: Kind
  readonly object: Loose
}

const file = new URL('../../../../test/oracle/seeded/samples.yaml', import.meta.url)
const objects: Record<string, Loose> = parse(readFileSync(file, 'utf8'), { merge: true, maxAliasCount: -1 })
const definition = JSON.parse(JSON.stringify(objects['definition']).replaceAll('NAME', 'oracle'))

export function samplesOf(kubernetesVersion: KubernetesVersion): Sample[] {
  const registry = builtinRegistry({ kubernetesVersion })
  const kinds = [...registry.kinds(), ...customKinds(definition, registry).map(({ kind }) => kind)]
  return Object.entries(objects).map(([title, object]) => ({
    title,
    kind: kinds.find((kind) => kind.kind === object.kind && apiVersionOf(kind) === object.apiVersion),
    // The copy separates YAML's aliases.
    object: JSON.parse(JSON.stringify({ ...object, metadata: { name: 'NAME', ...object.metadata } })),
  }))
}

/** Each resource has its own namespace, so that quotas and limits do not affect other kinds. */
export const collectionOf = (kind: Kind): string =>
  `/${kind.group ? 'apis' : 'api'}/${apiVersionOf(kind)}${kind.namespaced ? `/namespaces/${kind.plural}` : ''}/${kind.plural}`

export const hasSubresource = ({ kind }: Sample, name: string): boolean => kind.subresources.some((one) => one.name === name)

/** The subresources that take the whole object, and the dotted paths that requests to them edit. */
export const subresourceFields: Readonly<Record<string, RegExp>> = {
  status: /^(status|metadata\.(labels|annotations|finalizers|ownerReferences))/,
  approval: /^status/,
  finalize: /^spec/,
  ephemeralcontainers: /^spec\.ephemeralContainers/,
  resize: /^spec.*\.(resources|resizePolicy)/,
}

/** Returns one of those that the kind has, if any. */
export const pickSubresource = (random: Random, sample: Sample): string | undefined =>
  random.shuffle(Object.keys(subresourceFields)).find((name) => hasSubresource(sample, name))

export const isStored = ({ kind }: Sample): boolean => kind.verbs.includes('get')

/** Whether a controller inside the API server writes the status. */
export const hasOwnController = ({ kind }: Sample): boolean => ['APIService', 'CustomResourceDefinition', 'FlowSchema'].includes(kind.kind)

export async function prepare(send: Send, samples: readonly Sample[]): Promise<void> {
  for (const name of new Set(samples.filter(({ kind }) => kind.namespaced).map(({ kind }) => kind.plural)))
    await send('POST', '/api/v1/namespaces', { metadata: { name } })
  await send('POST', '/api/v1/namespaces/pods/serviceaccounts', { metadata: { name: 'default' } })
  await send('POST', '/apis/apiextensions.k8s.io/v1/customresourcedefinitions', definition)
  await until('widgets are served', async () => (await send('GET', '/apis/oracle.test/v1/widgets')).status === 200)
}
